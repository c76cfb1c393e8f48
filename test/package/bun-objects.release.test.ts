/** Objects under Bun, whose heap has no limit and whose collector is not V8's. */
import { mkdirSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from 'vitest'
import { assertFreshBuild } from '../fresh-build.ts'
import { ROOT } from '../repository.ts'
import { LIMIT_MS, output, Project } from './packed.ts'
import { current } from './pinned-tools.ts'

const MIB = 1024 * 1024
const CONTAINER_BYTES = 512 * MIB

const SERVICE = `
  process.constrainedMemory = () => ${CONTAINER_BYTES}
  const { Cluster } = await import('rollcall')
  const { createObjects } = await import('rollcall/objects')
  const [kind, keys, ownMib] = process.argv.slice(2)
  const bytes = () => Buffer.alloc(${MIB}, 'a')
  globalThis.own = Array.from({ length: Number(ownMib) }, bytes)
  const closure = (hidden = bytes()) => () => hidden
  const body = { bytes, closures: closure, text: () => bytes().toString(), numbers: () => Array(${MIB / 8}).fill(0.5) }[kind]
  const store = { load: async () => ({ state: [body()], version: '1' }), save: async () => false, version: async () => '1' }
  const cluster = new Cluster({ host: '127.0.0.1', port: 0 })
  const read = createObjects(cluster, 'document', store).read('read', () => {})
  await cluster.start()
  let peakBytes = 0
  for (let count = 0; count < 1000; count++) {
    await read('k' + (count % keys))
    // The member must read the result of a collection correctly too.
    if (count === 900) Bun.gc(true)
    peakBytes = Math.max(peakBytes, process.memoryUsage.rss())
  }
  console.log(JSON.stringify({ peakBytes, ...cluster.stats().objectsByKind.document }))
  await cluster.leave()`

const project = new Project()
afterAll(() => project[Symbol.dispose](), LIMIT_MS)
beforeAll(() => {
  assertFreshBuild()
  mkdirSync(join(project.folder, 'node_modules'))
  symlinkSync(ROOT, join(project.folder, 'node_modules/rollcall'), 'junction')
  project.write('service.mjs', SERVICE)
})

async function readUnderBun(kind, keys, ownMib = 0) {
  // It tells the collector the limit, as a container would.
  vi.stubEnv('BUN_JSC_forceRAMSize', String(CONTAINER_BYTES))
  onTestFinished(() => void vi.unstubAllEnvs())
  return JSON.parse(
    await output(project.folder, 'npx', '--yes', current('bun'), 'service.mjs', kind, String(keys), String(ownMib)),
  )
}

it.each(['bytes', 'text', 'numbers', 'closures'])(
  'Objects of %s stay within the container',
  { timeout: LIMIT_MS },
  async (kind) => {
    expect((await readUnderBun(kind, 1000)).peakBytes).toBeLessThan(CONTAINER_BYTES)
  },
)

it('Objects stay within the container beside the service’s own data', { timeout: LIMIT_MS }, async () => {
  expect((await readUnderBun('text', 1000, 150)).peakBytes).toBeLessThan(CONTAINER_BYTES)
})

it.each([0, 50, 180])('Objects that fit beside %i MiB are loaded once', { timeout: LIMIT_MS }, async (ownMib) => {
  expect(await readUnderBun('bytes', 60, ownMib)).toMatchObject({ loaded: 60, loads: 60 })
})

/** `leaveOn` beside other listeners of the same signal, in real processes. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { beforeAll, expect, it, onTestFinished } from 'vitest'
import { Cluster } from '../../src/index.ts'
import { LAST_RELEASE, LIMIT, rootOf, temporaryFolder } from '../compatibility/releases.ts'
import { output } from '../package/packed.ts'
import { ROOT } from '../repository.ts'

const folder = temporaryFolder()
const copy = join(folder, 'copy')
const PATIENCE = { timeout: 30_000 }

const member = (root: string) => `await member(${JSON.stringify(root)}).start()`
const PARTS = {
  rollcall: member(ROOT),
  copy: member(copy),
  get lastRelease() {
    return member(rootOf(LAST_RELEASE))
  },
  exit3: `require('exit3')(() => log('exit3'))`,
  exit4: `require('exit4').onExit(() => log('exit4'))`,
  whenExit: `await import('when-exit')`,
  impatient: `process.once('SIGTERM', () => { process.on('SIGTERM', () => process.exit(7)); drain() })`,
  on: `process.on('SIGTERM', drain)`,
  once: `process.once('SIGTERM', drain)`,
  repeated: `process.once('SIGTERM', () => { require('child_process').execSync('kill ' + process.pid); drain() })`,
  prepended: `process.prependOnceListener('SIGTERM', () => process.listenerCount('SIGTERM') || process.kill(process.pid))`,
  joining: `
    const silent = require('dgram').createSocket('udp4').once('message', () => log('ready'))
    await new Promise((bound) => silent.bind(0, '127.0.0.1', bound))
    await member(${JSON.stringify(ROOT)}, '127.0.0.1:' + silent.address().port).start({ joinTimeoutMs: 60_000 })`,
}
type Part = keyof typeof PARTS

beforeAll(async () => {
  await output(
    folder,
    'npm',
    'install',
    '--prefix',
    '.',
    '--no-audit',
    'exit3@npm:signal-exit@3.0.7',
    'exit4@npm:signal-exit@4.1.0',
    'when-exit@2.1.5',
  )
  for (const path of ['package.json', 'dist/src']) cpSync(join(ROOT, path), join(copy, path), { recursive: true })
  symlinkSync(join(ROOT, 'node_modules'), join(copy, 'node_modules'))
}, LIMIT.timeout)

async function launch(parts: Part[], flags: string[] = []) {
  const steps = parts.map((part) => PARTS[part]).join('\n')
  const seed = new Cluster({ host: '127.0.0.1', port: 0 })
  onTestFinished(() => seed.close())
  const reasons: string[] = []
  await seed.on('leave', (_member, reason) => reasons.push(reason)).start()
  const file = join(folder, 'service.mjs')
  const save = () =>
    writeFileSync(
      file,
      `
    import { createRequire } from 'node:module'
    const require = createRequire(import.meta.url), { log } = console, { kill } = process, closed = []
    function member(root, seed = '${seed.self.address}') {
      const { Cluster } = createRequire(root + '/package.json')('rollcall')
      const cluster = new Cluster({ host: '127.0.0.1', port: 0, seeds: [seed], leaveOn: ['SIGTERM'] })
      closed.push(cluster.closed)
      return cluster
    }
    async function drain() {
      log('drain')
      await Promise.all(closed)
      setTimeout(() => process.exit(process.kill === kill ? 5 : 6), 100)
    }
    setTimeout(() => process.exit(9), 45_000)
    ${steps}
    log('ready')`,
    )
  save()
  const child = spawn(process.execPath, [...flags, file], { stdio: ['ignore', 'pipe', 'inherit'] })
  onTestFinished(() => void child.kill('SIGKILL'))
  const ended = once(child, 'close')
  let text = ''
  child.stdout.on('data', (data: Buffer) => (text += data.toString()))
  const count = (word: string) => text.split(word).length - 1
  const members = parts.filter((part) => ['rollcall', 'copy', 'lastRelease'].includes(part))
  await expect.poll(() => [count('ready'), seed.peers().length], PATIENCE).toEqual([1, members.length])
  const terminate = () => {
    child.kill('SIGTERM')
    return ended
  }
  const allLeft = () => expect.poll(() => reasons, PATIENCE).toEqual(members.map(() => 'left'))
  return { count, save, terminate, allLeft }
}

it.for<Part[]>([
  ['rollcall', 'exit3'],
  ['exit4', 'rollcall'],
  ['exit3', 'exit4', 'rollcall'],
  ['exit4', 'exit3', 'rollcall'],
  ['rollcall', 'copy'],
  ['rollcall', 'copy', 'exit4'],
  ['rollcall', 'lastRelease'],
  ['lastRelease', 'rollcall'],
  ['rollcall', 'prepended'],
  ['whenExit', 'rollcall'],
  ['whenExit', 'exit4', 'rollcall'],
  ['exit4', 'joining'],
  ['exit4', 'rollcall', 'joining'],
])('members leave and SIGTERM ends the process, case %#: %s, %s', async (parts) => {
  const service = await launch(parts)
  expect(await service.terminate()).toEqual([null, 'SIGTERM'])
  for (const name of ['exit3', 'exit4'] as const) expect(service.count(name)).toBe(Number(parts.includes(name)))
  await service.allLeft()
})

it.for<Part[]>([
  ['on', 'rollcall'],
  ['on', 'exit3', 'rollcall', 'copy'],
  ['once', 'exit4', 'rollcall'],
  ['exit4', 'once', 'rollcall', 'lastRelease'],
  ['repeated', 'rollcall'],
  ['whenExit', 'once', 'rollcall', 'copy'],
  ['rollcall', 'whenExit', 'impatient'],
])('the handler of the service runs once and decides when to exit, case %#: %s, %s', async (parts) => {
  const service = await launch(parts)
  expect(await service.terminate()).toEqual([5, null])
  expect(service.count('drain')).toBe(1)
  await service.allLeft()
})

it('node --watch restarts a service that uses signal-exit', async () => {
  const service = await launch(['exit4', 'rollcall'], ['--watch'])
  service.save()
  await service.allLeft()
  await expect.poll(() => service.count('ready'), PATIENCE).toBe(2)
  await service.terminate()
  expect(service.count('exit4')).toBe(2)
})

/** What only a real event loop shows: when a process with a server ends, and what a stall does to its first request. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { expect, it, onTestFinished } from 'vitest'
import { Cluster } from '../../../src/index.ts'
import { serve } from './stand-in.ts'

const LIMIT = { timeout: 60_000 }
const built = (path) => JSON.stringify(new URL(`../../../dist/${path}`, import.meta.url).href)

/** Runs a program that has a `cluster` and its server's `main`, beside a server in this process. Returns its output. */
async function run(options, program) {
  const seed = new Cluster({ name: 'old', host: '127.0.0.1', port: 0 }).on('warning', () => {})
  onTestFinished(() => seed.close())
  serve(seed)
  await seed.start()
  const all = { name: 'new', host: '127.0.0.1', port: 0, seeds: [seed.self.address], ...options }
  const source = `
    import { Cluster } from ${built('src/index.js')}
    import { serve } from ${built('test/features/socket-io/stand-in.js')}
    const cluster = new Cluster(${JSON.stringify(all)}).on('warning', () => {})
    ${program}`
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '--eval', source], LIMIT)
  return JSON.parse(stdout)
}

it.each([
  ['has joined', {}],
  ['is refused by its seed', { cluster: 'other' }],
])('With unref, no timer holds a server that %s', LIMIT, async (_title, options) => {
  const program = `
    const { main } = serve(cluster)
    const started = cluster.start({ joinTimeoutMs: 2317 })
    main.emit('early')
    await started
    // The server may answer its peer at any moment, and a publish holds the process until the next timer.
    let published
    do {
      published = cluster.stats().topics.published
      await new Promise((resolve) => setTimeout(() => setImmediate(resolve), 20))
    } while (cluster.stats().topics.published > published)
    console.log(JSON.stringify(process.getActiveResourcesInfo()))`
  expect(await run({ unref: true, ...options }, program)).not.toContain('Timeout')
})

it('The first request finds a server after a stall of more than half its timeout', LIMIT, async () => {
  const program = `
    await cluster.start()
    const found = serve(cluster).main.fetchSockets({ timeout: 2000 })
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 2731)
    console.log(JSON.stringify(await found))
    await cluster.close()`
  expect(await run({}, program)).toEqual(['new', 'old'])
})

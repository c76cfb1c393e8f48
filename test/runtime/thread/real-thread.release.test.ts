/** What only a real thread shows. A child blocks by reading its standard input, so the test decides when it resumes. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { MessageChannel, type Worker } from 'node:worker_threads'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { Cluster } from '../../../src/index.ts'
import { pipeMemory, PipeReader, PipeWriter } from '../../../src/net/thread/pipe.ts'
import { deferred, systemError } from '../../cluster/fakes.ts'
import { next } from '../../contract/world.ts'
import { HAS_SIGNALS } from '../../platform.ts'
import { ROOT } from '../../repository.ts'
import { BUILT, builtSurroundings } from './built-thread.ts'
import { mockNames, restoreSystem } from '../../net/system.ts'

vi.setConfig({ testTimeout: 60_000 })

const LOCAL = { host: '127.0.0.1', port: 0 }
const MAIN_ONLY = 'data:text/javascript,import{isMainThread}from"node:worker_threads";if(!isMainThread)throw(1)'

/** A protocol thread whose name lookups hang, and which reports those of the system's resolver. */
const REPORTS_LOOKUPS = new URL(
  `data:text/javascript,${encodeURIComponent(`
  import dns from 'node:dns/promises'
  import { syncBuiltinESMExports } from 'node:module'
  import { parentPort } from 'node:worker_threads'
  dns.lookup = (name) => new Promise(() => parentPort.postMessage(name))
  dns.Resolver.prototype.resolve4 = dns.Resolver.prototype.resolve6 = () => new Promise(() => {})
  syncBuiltinESMExports()
  await import(${JSON.stringify(BUILT)})`)}`,
)

function make(options: object = {}, entry?: URL): Cluster {
  const cluster = new Cluster({ ...LOCAL, thread: true, ...options }, builtSurroundings(entry))
  onTestFinished(() => cluster.close())
  return cluster
}

/** Runs `body` in a process whose threaded member has joined `peer`, under flags that a worker must not inherit. */
async function service(body: string, options: object = {}) {
  const peer = make({ name: 'peer', thread: false })
  const received: unknown[] = []
  peer.on('message', ({ data, reply }) => reply(received.push(data)))
  await peer.start()
  const child = spawn(
    process.execPath,
    [
      '--import',
      MAIN_ONLY,
      '--input-type=module',
      '--eval',
      `
    import { readSync } from 'node:fs'
    import { Cluster } from 'rollcall'
    const block = () => readSync(0, Buffer.alloc(1))
    const cluster = new Cluster(${JSON.stringify({ ...LOCAL, name: 'child', thread: true, seeds: [peer.self.address], ...options })})
    await cluster.start({ joinTimeoutMs: 50000 })
    await cluster.ask('peer', 'ready', { timeoutMs: 50000 })
    ${body}`,
    ],
    { cwd: ROOT, stdio: ['pipe', 'pipe', 'inherit'] },
  )
  onTestFinished(() => void child.kill('SIGKILL'))
  return {
    peer,
    child,
    received,
    output: text(child.stdout),
    resume: () => child.stdin.write('.'),
    busy: () => peer.waitFor(() => peer.member('child')?.busy === true),
  }
}

describe('A blocked service with a thread', () => {
  it('sends what it sent before, and gets a reply that arrived in time', async () => {
    const { received, output, resume, busy } = await service(`
      for (let count = 0; count < 20000; count++) cluster.send('peer', count)
      const reply = cluster.ask('peer', 'last', { timeoutMs: 500 })
      block()
      console.log(String(await reply))
      await cluster.leave()`)
    await busy()
    await vi.waitUntil(() => received.at(-1) === 'last', 50_000)
    expect(received.slice(1, -1).every((data, index) => data === index)).toBe(true)
    resume()
    expect(await output).toBe('20002\n')
  })

  it('is removed when hung, and returns', async () => {
    const { peer, resume } = await service('block()', { hungAfterMs: 1500 })
    const [before, reason] = await next(peer, 'leave', 'child')
    resume()
    const [after] = await next(peer, 'join', 'child')
    expect([reason, after.incarnation > before.incarnation]).toEqual(['failed', true])
  })

  it('holds senders back, and then receives all that they had queued', async () => {
    const { peer, resume, busy } = await service(
      `let count = 0; cluster.on('message', ({ reply }) => reply(count++)); block()`,
    )
    await busy()
    for (let count = 0; count < 80; count++) expect(peer.send('child', Buffer.alloc(100_000))).toBe(true)
    await vi.waitUntil(() => peer.stats().streams.queuedBytes < 4e6, 50_000)
    await expect(peer.ask('child', 0)).rejects.toMatchObject({ code: 'ROLLCALL_TIMEOUT' })
    expect(peer.stats().streams.queuedBytes).toBeGreaterThan(3e6)
    resume()
    expect(await peer.ask('child', 0, { timeoutMs: 50_000 })).toBeGreaterThanOrEqual(80)
  })

  it('gets a gap from a publisher that gave up on it', async () => {
    const { peer, output, resume, busy } = await service(
      `
      cluster.topic('t').once('gap', ({ from }) => cluster.leave().then(() => console.log(from.name))).subscribe(() => {})
      block()`,
      { hungAfterMs: 60_000 },
    )
    await busy()
    for (let count = 0; count < 80; count++) await peer.topic('t').publish(Buffer.alloc(100_000))
    resume()
    expect(await output).toBe('peer\n')
  })
})

describe('A process with a thread', () => {
  it.each<readonly [string, object, string]>([
    ['process.exit()', {}, 'failed'],
    ['cluster.leave(); process.exit()', {}, 'left'],
    ['// nothing left to do', { unref: true }, 'failed'],
    ...(HAS_SIGNALS ? [['process.kill(process.pid)', { leaveOn: ['SIGTERM'] }, 'left'] as const] : []),
  ])('sends its last message and its notice at %s', async (end, options, reason) => {
    const { peer, received, child } = await service(`cluster.send('peer', 'last'); ${end}`, options)
    await Promise.all([next(peer, 'leave', 'child'), once(child, 'exit')])
    expect(peer.departed()).toMatchObject([{ reason, saidSo: true }])
    expect(received).toEqual(['ready', 'last'])
  })

  it('sends its last message if it exits right after close()', async () => {
    const { received, child } = await service(`
      for (let count = 0; count < 5000; count++) cluster.forget('nobody')
      cluster.send('peer', 'last'); cluster.close(); process.exit()`)
    await once(child, 'exit')
    await vi.waitUntil(() => received.includes('last'), 3000)
    expect(received).toEqual(['ready', 'last'])
  })

  it('stays removed during a slow exit listener, and returns if the process survives', async () => {
    const { peer, resume } = await service(`process.once('exit', block).emit('exit')`)
    await next(peer, 'leave', 'child')
    await expect(peer.waitFor('child', { timeoutMs: 1500 })).rejects.toMatchObject({ code: 'ROLLCALL_TIMEOUT' })
    resume()
    await peer.waitFor('child')
  })

  it.runIf(HAS_SIGNALS)('is not hung after the whole process was stopped for longer than hungAfterMs', async () => {
    const { peer, child, received } = await service(
      `
      cluster.on('message', ({ reply }) => setTimeout(() => reply(cluster.stats().protocol.hangs), 200))
      cluster.send('peer', 'listening')`,
      { hungAfterMs: 1500 },
    )
    await vi.waitUntil(() => received.includes('listening'), 50_000)
    child.kill('SIGSTOP')
    await sleep(1800)
    child.kill('SIGCONT')
    expect(await vi.waitFor(() => peer.ask('child', 0), 50_000)).toBe(0)
  })
})

describe('A cluster with a thread', () => {
  it('shows its own changes at once, and answers reads after the end', async () => {
    const a = make()
    await a.start()
    const b = make({ name: 'b', seeds: [a.self.address] })
    await b.setMetadata(1)
    await Promise.all([b.start(), a.waitFor('b')])
    expect(a.member('b')?.metadata).toBe(1)
    const since = performance.now()
    const calls = [b.setMetadata(2), b.leave(), next(a, 'leave', 'b')]
    expect([b.self.metadata, b.state]).toEqual([2, 'leaving'])
    await Promise.all(calls)
    expect(a.departed()[0]?.forMs).toBeLessThanOrEqual(performance.now() - since)
    const racing = [a.forget('x'), a.setMetadata(3), a.broadcast(4), a.close()]
    expect(a.state).toBe('closed')
    await Promise.all(racing)
    expect([a.stats().sent.packets > 0, a.departed().length]).toEqual([true, 1])
  })

  it('waits for a name lookup of another thread', async () => {
    const hang = deferred<never>()
    mockNames().lookup.mockReturnValueOnce(hang.promise)
    onTestFinished(restoreSystem)
    const resolved = builtSurroundings().resolve('hangs.test').catch(String)
    const lookups: unknown[] = []
    const cluster = make({ seeds: ['seed.test'] }, REPORTS_LOOKUPS)
    process.once('worker', (worker) => worker.on('message', (name) => lookups.push(name)))
    await cluster.start({ joinTimeoutMs: 100 })
    const early = [...lookups]
    hang.reject(systemError('EAI_AGAIN'))
    await Promise.all([resolved, vi.waitUntil(() => lookups.length > 0, 50_000)])
    expect([early, lookups]).toEqual([[], ['seed.test']])
    // The thread ends while it holds the slot. Only the system's resolver knows this name.
    await cluster.close()
    restoreSystem()
    mockNames().query.mockRejectedValue(systemError('ENOTFOUND'))
    expect(await builtSurroundings().resolve('next.test')).toEqual(['127.0.0.1'])
  })

  it('names the remedy if the thread cannot start', async () => {
    await expect(make({}, new URL('missing.js', import.meta.url)).start()).rejects.toMatchObject({
      code: 'ROLLCALL_THREAD',
      message: expect.stringContaining('support worker threads'),
    })
  })

  it('closes and settles its calls if the thread dies', async () => {
    const cluster = make()
    const [[worker]] = await Promise.all([once(process, 'worker'), cluster.start()])
    const { closed } = cluster
    void (worker as Worker).terminate()
    expect(cluster.departed()).toEqual([])
    await Promise.all([cluster.forget('x'), cluster.setMetadata(1), cluster.leave()])
    expect(await closed).toMatchObject({ code: 'ROLLCALL_THREAD', message: expect.stringContaining('died') })
  })
})

it('A pipe keeps its order, shares shared memory and leaves pools behind', async () => {
  const { port1, port2 } = new MessageChannel()
  onTestFinished(() => port1.close())
  const memory = pipeMemory()
  const shared = new Int32Array(new SharedArrayBuffer(4))
  const received: unknown[] = []
  new PipeReader(memory, (message) => received.push(message)).listen(port2)
  const writer = new PipeWriter(memory, port1)
  for (const message of [1, [shared.buffer, Buffer.from('abc')], 3]) writer.write(message)
  await vi.waitUntil(() => received.length === 3, 50_000)
  shared[0] = 2
  const [first, [buffer, bytes], last] = received as [number, [SharedArrayBuffer, Uint8Array], number]
  expect([first, new Int32Array(buffer)[0], last, bytes.buffer.byteLength]).toEqual([1, 2, 3, 3])
})

it('The thread starts beside a quoted value in NODE_OPTIONS', async () => {
  const program = `import { Cluster } from 'rollcall'
    const cluster = new Cluster(${JSON.stringify({ ...LOCAL, thread: true })})
    console.log((await cluster.start()).size)
    await cluster.close()`
  const env = { ...process.env, NODE_OPTIONS: '--dns-result-order="ipv4first"' }
  const child = spawn(process.execPath, ['--input-type=module', '--eval', program], { cwd: ROOT, env })
  expect(await Promise.all([text(child.stdout), text(child.stderr)])).toEqual(['1\n', ''])
})

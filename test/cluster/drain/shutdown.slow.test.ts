/** `leaveOn` and `onShutdown` in real processes. The simulator's tests have the cases that take long. */
import { once } from 'node:events'
import http from 'node:http'
import http2 from 'node:http2'
import https from 'node:https'
import { connect } from 'node:net'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { Cluster } from '../../../src/index.ts'
import { ordinaryOptions, podName } from '../../ordinary.ts'
import { HAS_SIGNALS } from '../../platform.ts'
import { kill, launch } from '../../processes/launch.ts'
import { storyOf } from './support.ts'

const BUILD = new URL('../../../dist/src/index.js', import.meta.url).href
const [CALLER, WORKER] = [podName(0), podName(1)]
/** TLS without a certificate. */
const PSK = { ciphers: 'PSK+HIGH', maxVersion: 'TLSv1.2' }
const local = (name) => ({ ...ordinaryOptions(name), name, host: '127.0.0.1', port: 0 })

/** Runs `code` with an unstarted `cluster`. There, `next()` resolves at the test's next `proceed()`. */
async function startWorker(code, { onShutdown = 'undefined', prelude = '', ...options } = {}) {
  const caller = new Cluster(local(CALLER)).on('warning', () => {})
  onTestFinished(() => caller.close())
  await caller.start()
  const story = storyOf(caller, WORKER)
  const all = { ...local(WORKER), seeds: [caller.self.address], leaveOn: ['SIGTERM', 'SIGINT'], ...options }
  const program = `
    import { once } from 'node:events'
    import { setTimeout as sleep } from 'node:timers/promises'
    import { Cluster } from '${BUILD}'
    const next = () => once(process.stdin, 'data')
    ${prelude}
    const cluster = new Cluster({ ...${JSON.stringify(all)}, onShutdown: ${onShutdown} })
    ${code}`
  const child = launch(process.execPath, ['--input-type=module', '--eval', program], {})
  onTestFinished(() => kill(child))
  const output = { stdout: '', stderr: '' }
  for (const name of ['stdout', 'stderr']) child[name].on('data', (text) => (output[name] += text))
  const closed = once(child, 'close')
  const until = (test) => vi.waitUntil(test, { timeout: 60_000 })
  return {
    caller,
    child,
    output,
    story,
    until,
    printed: (line) => until(() => output.stdout.includes(line)),
    proceed: () => child.stdin.write('\n'),
    async end() {
      const [exitCode, signal] = await closed
      return { status: signal ?? exitCode, lines: output.stdout.trim().split('\n') }
    },
  }
}

const TRANSFER = `
  cluster.method('transfer').handle(async () => {
    console.log('debited')
    await next()
    console.log('credited')
    return 'done'
  })
  await cluster.start()`

/** Sends SIGTERM in the middle of the method, which goes on once the member is leaving. */
async function stopDuringTransfer(options) {
  const { caller, child, output, story, until, printed, proceed, end } = await startWorker(TRANSFER, options)
  await caller.waitFor(WORKER)
  const reply = caller.method('transfer').call(WORKER, 1, { timeoutMs: 60_000 })
  await printed('debited')
  child.kill('SIGTERM')
  await until(() => story.includes('leaving'))
  proceed()
  expect(await reply).toBe('done')
  const ending = await end()
  await until(() => caller.size === 1)
  expect(story).toEqual(['join', 'leaving', 'left'])
  return { ...ending, stderr: output.stderr }
}

describe.runIf(HAS_SIGNALS)('A signal of leaveOn', () => {
  it.each([false, true])('lets a running method finish and reply (thread: %s)', async (thread) => {
    expect(await stopDuringTransfer({ thread })).toMatchObject({ status: 'SIGTERM', lines: ['debited', 'credited'] })
  })

  it.each([false, true])('waits for a hook that goes on after its own leave (thread: %s)', async (thread) => {
    const onShutdown = `async () => { await cluster.leave({ timeoutMs: 60_000 }); await sleep(300); console.log('closed') }`
    const lines = ['debited', 'credited', 'closed']
    expect(await stopDuringTransfer({ thread, onShutdown })).toMatchObject({ status: 0, lines })
  })

  it('drains after a hook that throws, and exits with 1', async () => {
    const ending = await stopDuringTransfer({ onShutdown: `() => { throw new Error(['disk', 'full'].join(' is ')) }` })
    expect(ending).toMatchObject({ status: 1, stderr: expect.stringContaining('disk is full') })
  })

  it('waits for the open call of a pool, and closes its client', async () => {
    const { child, story, until, printed, proceed, end } = await startWorker(`
      const pool = cluster.pool({ endpoint: ({ name }) => name, timeoutMs: 60_000, close: () => console.log('closed') })
      await cluster.start()
      await cluster.waitFor(2)
      await pool.run(async () => { console.log('called'); await next(); await sleep(100); console.log('answered') })`)
    await printed('called')
    child.kill('SIGTERM')
    await until(() => story.includes('left'))
    proceed()
    expect(await end()).toEqual({ status: 'SIGTERM', lines: ['called', 'answered', 'closed'] })
  })

  describe('finishes the connections of a closed server', () => {
    /** The server accepts its connection before the cluster exists. Its handler awaits `slowly()`, which calls a peer. */
    async function stopServer(create, request) {
      const prelude = `
        const [net, http, https, http2] = ['net', 'http', 'https', 'http2'].map(process.getBuiltinModule)
        const secure = ${JSON.stringify(PSK)}
        secure.pskCallback = () => Buffer.alloc(32, 1)
        async function slowly() {
          console.log('accepted')
          await next()
          return cluster.method('price').call('${CALLER}', 0)
        }
        const reply = async (_request, response) => response.end(await slowly())
        const server = ${create}.listen(0, '127.0.0.1', () => console.log(server.address().port))
        await once(server, 'connection')`
      const onShutdown = '() => server.close()'
      const worker = await startWorker(`await cluster.start(); console.log('up')`, { onShutdown, prelude })
      worker.caller.method('price').handle(() => 'price')
      await worker.printed('\n')
      const reply = request(parseInt(worker.output.stdout))
      for (const line of ['accepted', 'up']) await worker.printed(line)
      worker.child.kill('SIGTERM')
      await worker.until(() => worker.story.includes('leaving'))
      worker.proceed()
      const [answer, { status }] = await Promise.all([reply, worker.end()])
      expect([status, worker.output.stderr]).toEqual([0, ''])
      return answer
    }

    const host = '127.0.0.1'
    const secure = {
      ...PSK,
      pskCallback: () => ({ psk: Buffer.alloc(32, 1), identity: 'test' }),
      checkServerIdentity: () => undefined,
    }
    const responseOf = async (request) => (await once(request, 'response'))[0]
    const overHttp = (port) => responseOf(http.get({ host, port, agent: new http.Agent({ keepAlive: true }) }))
    const overHttps = (port) =>
      responseOf(https.get({ host, port, agent: new https.Agent({ ...secure, keepAlive: true }) }))
    const KEEP_ALIVE = 'keepAliveTimeout: 65_000'

    it.each([
      ['http', `http.createServer({ ${KEEP_ALIVE} }, reply)`, (port) => overHttp(port).then(text)],
      ['https', `https.createServer({ ...secure, ${KEEP_ALIVE} }, reply)`, (port) => overHttps(port).then(text)],
      ['http2', 'http2.createServer(reply)', (port) => text(http2.connect(`http://${host}:${port}`).request())],
      [
        'http2 with an HTTP/1 client',
        'http2.createSecureServer({ ...secure, allowHTTP1: true }, reply)',
        (port) => overHttps(port).then(text),
      ],
      ['net', 'net.createServer(async (socket) => socket.end(await slowly()))', (port) => text(connect(port, host))],
      [
        'http, after an upgrade',
        `http.createServer().on('upgrade', async (_request, socket) => socket.resume().end(await slowly()))`,
        (port) => {
          const socket = connect(port, host)
          socket.write('GET / HTTP/1.1\r\nHost: a\r\nConnection: upgrade\r\nUpgrade: test\r\n\r\n')
          return text(socket)
        },
      ],
    ])('of %s', async (_kind, create, request) => {
      expect(await stopServer(create, request)).toBe('price')
    })

    it('and sends all of a large reply to a slow client', async () => {
      const create = `http.createServer(async (_request, response) => response.end((await slowly()).repeat(6e6)))`
      async function slowClient(port) {
        const response = await overHttp(port)
        await sleep(1000)
        return (await text(response)).length
      }
      expect(await stopServer(create, slowClient)).toBe(30e6)
    })
  })

  describe('that is repeated', () => {
    async function signalTwice(signal) {
      const onShutdown = `async () => { console.log('finishing'); await next(); console.log('finished') }`
      const worker = await startWorker(`await cluster.start(); console.log('up')`, { onShutdown })
      for (const line of ['up', 'finishing']) {
        await worker.printed(line)
        worker.child.kill(signal)
      }
      return worker
    }

    it('does not cut the hook short if it is SIGTERM', async () => {
      const { caller, story, proceed, end } = await signalTwice('SIGTERM')
      await caller.waitFor(WORKER)
      await sleep(300)
      expect(story).toEqual(['join'])
      proceed()
      expect(await end()).toEqual({ status: 0, lines: ['up', 'finishing', 'finished'] })
    })

    it.each([0, 1500])('is one Ctrl-C if a launcher forwards it, while the hook blocks for %i ms', async (blockMs) => {
      const onShutdown = `async () => {
        process.kill(process.pid, 'SIGINT')
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ${blockMs})
        await sleep(200)
        console.log('finished')
      }`
      const { end } = await startWorker(`await cluster.start(); process.kill(process.pid, 'SIGINT')`, { onShutdown })
      expect(await end()).toEqual({ status: 0, lines: ['finished'] })
    })

    it('skips the hook, and still leaves, if it is a SIGINT after over a second', async () => {
      const { child, story, until, end } = await signalTwice('SIGINT')
      const again = setInterval(() => child.kill('SIGINT'), 1200)
      onTestFinished(() => clearInterval(again))
      expect(await end()).toEqual({ status: 'SIGINT', lines: ['up', 'finishing'] })
      await until(() => story.length === 2)
      expect(story).toEqual(['join', 'left'])
    })
  })

  describe.each(['leave', 'close'])("at the end of the program's own %s()", (call) => {
    const KILL = `process.kill(process.pid, 'SIGTERM')`
    const BLOCK = 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1500)'

    it.each([
      ['just before it', `${KILL}; void cluster.${call}()`],
      ['just after it', `await cluster.${call}(); ${KILL}`],
      ['while the event loop is blocked', `await cluster.${call}(); setImmediate(() => { ${KILL}; ${BLOCK} })`],
    ])('ends the process %s', async (_when, code) => {
      const { end } = await startWorker(`await cluster.start(); setTimeout(() => {}, 10_000); ${code}`)
      expect((await end()).status).toBe('SIGTERM')
    })

    it('does not call the hook of a cluster that has ended', async () => {
      const code = `await cluster.start(); setTimeout(() => {}, 10_000); await cluster.${call}(); ${KILL}`
      const { end } = await startWorker(code, { onShutdown: `() => console.log('hook')` })
      expect(await end()).toEqual({ status: 'SIGTERM', lines: [''] })
    })

    it('leaves no listener behind', async () => {
      const count = `console.log(process.listenerCount('SIGTERM') + process.listenerCount('SIGINT'))`
      const code = `await cluster.start(); await cluster.${call}(); await sleep(1100); await sleep(100); ${count}`
      expect(await (await startWorker(code)).end()).toEqual({ status: 0, lines: ['0'] })
    })
  })

  it.each([
    ['runs the hook once start() has resolved', 1000, ['server closed'], 0],
    ['skips the hook if start() takes long', 600_000, [''], 'SIGTERM'],
  ])('during start() %s', async (_title, joinTimeoutMs, lines, status) => {
    const code = `
      const { createSocket } = await import('node:dgram')
      const silent = createSocket('udp4').bind(0, '127.0.0.1').once('message', () => process.kill(process.pid, 'SIGTERM'))
      await once(silent, 'listening')
      const onShutdown = () => server.close()
      const seeds = '127.0.0.1:' + silent.address().port
      const joiner = new Cluster({ host: '127.0.0.1', port: 0, seeds, leaveOn: ['SIGTERM'], onShutdown })
      await joiner.on('warning', () => {}).start({ joinTimeoutMs: ${joinTimeoutMs} })
      const server = { close: () => console.log('server closed') }`
    const { output, end } = await startWorker(code)
    expect([await end(), output.stderr]).toEqual([{ status, lines }, ''])
  })
})

/** The connections of a server that `onShutdown` has closed, and the handlers of `close`, in simulated programs. */
import { connect } from 'node:net'
import { describe, expect, it, onTestFinished } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { ORDINARY_KEY } from '../../ordinary.ts'
import { answersNode } from '../../sim/node/hosts.ts'
import { entryFiles } from '../../sim/node/process/programs.ts'

answersNode()
const save = entryFiles()

/** `GET /MS` waits that long, and then asks `m0` for the price. */
const programOf = ({ hook = 'server.close()', before = '', after = '', thread = false, leaveOn }) => `
  import { createServer } from 'node:http'
  import { setTimeout as sleep } from 'node:timers/promises'
  import { Cluster } from 'rollcall'
  const server = createServer({ keepAliveTimeout: 65_000 }, async ({ url }, response) => {
    await sleep(Number(url.slice(1)))
    response.end(await cluster.method('price').call('m0', 0).catch(({ code }) => code))
  }).listen(8080)
  const options = { seeds: 'm0', keys: '${ORDINARY_KEY}', leaveOn: ['SIGTERM', 'SIGINT'] }
  ${before}
  const onShutdown = ${hook === null ? undefined : `async () => { ${hook} }`}
  const cluster = new Cluster({ ...options, name: process.env.NAME, thread: ${thread}, onShutdown${leaveOn ? `, leaveOn: [${leaveOn}]` : ''} })
  cluster.on('warning', ({ message }) => console.error(message)).method('price').handle(() => '5')
  await cluster.start()
  ${after}`

/** Starts a second cluster in that process. */
const other = (hook) =>
  `new Cluster({ ...options, seeds: [], cluster: 'other', port: 7000, onShutdown: async () => { ${hook} } })
    .on('warning', ({ message }) => console.error(message)).start()`

/** `m0` is the client, and `m1` the service. `m2` runs the same program. */
async function start(parts = {}) {
  const [client, service] = [save(programOf({})), save(programOf(parts))]
  const program = (NAME) => ({ entry: NAME === 'm0' ? client : service, env: { NAME } })
  const sim = new Simulation({ seed: 1, members: 3, program })
  onTestFinished(() => sim[Symbol.asyncDispose]())
  await sim.run(2000)
  const replies = []
  const fetchText = async (url) => (await fetch(url)).text()
  return {
    sim,
    replies,
    async get(ms, host = 'm1') {
      await sim.call('m0', () => {
        void fetchText(`http://${host}:8080/${ms}`).then(
          (text) => replies.push(text),
          () => replies.push('cut'),
        )
      })
      await sim.run(100)
    },
    async stop(signal = 'SIGTERM') {
      const began = sim.now
      sim.signal('m1', signal)
      await sim.runUntil(() => !sim.process('m1').running)
      const seconds = Math.round((sim.now - began) / 1000)
      await sim.run(100)
      const { exitCode, signal: endedBy, stdout, stderr } = sim.process('m1')
      return { seconds, status: endedBy ?? exitCode, stdout, stderr }
    },
  }
}

const quietly = (seconds, more = {}) => ({ seconds, status: 0, stdout: '', stderr: '', ...more })

describe('A request is answered, and can call a peer,', () => {
  it.each([
    ['after a hook that only closes the server', {}],
    ['with a thread', { thread: true }],
    ['if the hook awaits the server', { hook: 'await new Promise((resolve) => server.close(resolve))' }],
    ['if the hook awaits the leave', { hook: 'server.close(); await cluster.leave()' }],
    ['if the hook closes the server twice', { hook: 'server.close().close()' }],
    ['if the hook closes it in a later tick', { hook: 'setImmediate(() => server.close())' }],
    ['if the server was running before the cluster', { before: 'await sleep(2500)' }],
    [
      'if another cluster of the process has closed the server',
      { hook: '', before: `await new Cluster({ ...options, port: 7000, onShutdown: () => server.close() }).start()` },
    ],
    ['if only an earlier cluster has a hook', { hook: null, before: `await ${other('server.close()')}` }],
    ['if only a later cluster has a hook', { hook: null, after: `await ${other('server.close()')}` }],
    ['if that hook first waits', { hook: null, after: `await ${other('await sleep(1000); server.close()')}` }],
    ['if a longer hook closes the server', { hook: '', after: `await ${other('await sleep(1000); server.close()')}` }],
    [
      'if the hook of another cluster calls the leave',
      { hook: null, leaveOn: [], after: `await ${other('server.close(); await cluster.leave()')}` },
    ],
  ])('%s', async (_title, parts) => {
    const { sim, replies, get, stop } = await start(parts)
    await get(3000)
    await sim.run(900)
    expect([await stop(), replies]).toEqual([quietly(2), ['5']])
  })

  it('for as long as the hook lets its leave take', async () => {
    const { replies, get, stop } = await start({ hook: 'server.close(); await cluster.leave({ timeoutMs: 20_000 })' })
    await get(15_000)
    expect([await stop(), replies]).toEqual([quietly(15), ['5']])
  })

  it('if the hook throws', async () => {
    const after = `process.on('uncaughtException', () => {})`
    const { replies, get, stop } = await start({ hook: `server.close(); throw new Error('no disk')`, after })
    await get(2000)
    expect([await stop(), replies]).toEqual([quietly(2, { status: 1 }), ['5']])
  })
})

it.each([
  ['after the leave', { hook: 'await cluster.leave(); server.close()' }],
  ['before close()', { hook: 'server.close(); await cluster.close()' }],
  ['in a handler of close', { hook: '', after: `cluster.on('close', () => server.close())` }],
])('A request ends without the cluster if its server is closed %s', async (_title, parts) => {
  const { replies, get, stop } = await start(parts)
  await get(2000)
  expect([await stop(), replies]).toEqual([quietly(2), ['ROLLCALL_STATE']])
})

it('A hook that awaits the end of another cluster delays that until its warning', async () => {
  const { stop } = await start({ hook: null, after: `await ${other('await cluster.closed')}` })
  expect(await stop()).toEqual(quietly(20, { stderr: expect.stringContaining('onShutdown has not settled') }))
})

it.each([
  [
    'arrives whole if its handler reads on',
    `request.on('data', (part) => process.stdout.write(part))`,
    quietly(3, { stdout: 'abc' }),
  ],
  ['delays nothing if nobody reads it', '', quietly(0)],
])('An upload that has had its reply %s', async (_title, read, expected) => {
  const after = `server.removeAllListeners('request').on('request', (request, response) => { response.end(); ${read} })`
  const { sim, stop } = await start({ after })
  await sim.call('m0', () => {
    const socket = connect(8080, 'm1').on('error', () => {})
    socket.write('PUT / HTTP/1.1\r\nhost: m1\r\ncontent-length: 3\r\n\r\n')
    for (const [index, byte] of ['a', 'b', 'c'].entries()) setTimeout(() => socket.write(byte), 1000 * (index + 1))
  })
  await sim.run(100)
  expect(await stop()).toEqual(expected)
})

it('A reply that has ended, but is still being sent, arrives whole', async () => {
  const after = `server.removeAllListeners('request').on('request', (_, response) => response.end(Buffer.alloc(20e6)))`
  const { sim, stop } = await start({ after })
  let length
  await sim.call('m0', async () => {
    const response = await fetch('http://m1:8080/')
    setTimeout(() => response.bytes().then((bytes) => (length = bytes.length)), 1000)
  })
  expect(await stop()).toMatchObject({ status: 0, stderr: '' })
  await sim.run(1000)
  expect(length).toBe(20e6)
})

describe('The process does not wait for', () => {
  it.each([
    ['a server that still listens', { hook: '' }, 0],
    ['a server that listens again', { hook: 'server.close().listen(8080)' }, 0],
    ['the server of another host', { hook: '' }, 0, 'm2'],
    ['any server without a hook', { hook: null, after: `cluster.on('close', () => server.close())` }, 'SIGTERM'],
  ])('%s', async (_title, parts, status, host = 'm1') => {
    const { get, stop } = await start(parts)
    await get(5000, host)
    expect(await stop()).toEqual(quietly(0, { status }))
  })

  it('a client that keeps its connection busy', async () => {
    const { sim, stop } = await start()
    const ask = async () => (await fetch('http://m1:8080/50')).text()
    let failure
    await sim.call('m0', () => {
      void (async () => {
        for (;;) expect(await ask()).toBe('5')
      })().catch((error) => (failure = error))
    })
    await sim.run(1020)
    expect(await stop()).toEqual(quietly(0))
    expect(failure).toMatchObject({ cause: { code: 'ECONNREFUSED' } })
  })

  it('a connection or a handler of close after a second Ctrl-C', async () => {
    const { sim, get, stop } = await start({ after: `cluster.on('close', () => sleep(60_000))` })
    await get(60_000)
    sim.signal('m1', 'SIGINT')
    await sim.run(1500)
    expect(await stop('SIGINT')).toEqual(quietly(0))
  })
})

describe('A handler of close', () => {
  const after = `cluster.on('close', async () => { await sleep(2000); console.log('flushed') })`

  it.each([
    ['without a hook', { hook: null }, 'SIGTERM'],
    ['with a thread', { thread: true }, 0],
    ['after the leave of a hook', { hook: 'await cluster.leave()' }, 0],
  ])('finishes %s', async (_title, parts, status) => {
    const { stop } = await start({ ...parts, after })
    expect(await stop()).toEqual(quietly(2, { status, stdout: 'flushed\n' }))
  })

  it('begins after the last request', async () => {
    const { replies, get, stop } = await start({ after })
    await get(3000)
    expect([await stop(), replies]).toEqual([quietly(5, { stdout: 'flushed\n' }), ['5']])
  })

  it("finishes if the signal comes at the end of the program's own leave()", async () => {
    const { sim, stop } = await start({ after })
    await sim.settle(sim.cluster('m1').leave())
    expect(await stop()).toEqual(quietly(2, { status: 'SIGTERM', stdout: 'flushed\n' }))
  })

  it('that rejects ends the process with an error', async () => {
    const { stop } = await start({ after: `cluster.on('close', async () => { await sleep(10); throw Error('full') })` })
    await expect(stop()).rejects.toMatchObject({ cause: { message: 'full' } })
  })
})

it('A server whose clients disconnect only at the leave event is named, since it has delayed that', async () => {
  const after = `
    const net = await import('node:net')
    const peers = net.createServer((socket) => socket.resume()).listen(9000)
    const socket = net.connect(9000, 'localhost').resume()
    cluster.on('close', () => socket.end())`
  const { stop } = await start({ hook: 'peers.close()', after })
  const { seconds, stderr } = await stop()
  expect([seconds, stderr]).toEqual([7, expect.stringContaining('the connections of the server at [::]:9000')])
})

it('The deadline names the server and the handler that it cuts', async () => {
  const { replies, get, stop } = await start({ after: `cluster.on('close', () => sleep(60_000))` })
  await get(60_000)
  const { stderr, ...ending } = await stop()
  expect([ending, replies]).toEqual([{ seconds: 8, status: 0, stdout: '' }, ['cut']])
  expect(stderr.trim().split('\n')).toEqual([
    expect.stringMatching(/^the leave has run out of time for .*close/),
    expect.stringMatching(/^the leave has run out of time for the connections of the server at \[::\]:8080; /),
  ])
  expect(stderr).not.toContain('onShutdown')
})

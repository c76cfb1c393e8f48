import dgram from 'node:dgram'
import { EventEmitter, once } from 'node:events'
import http from 'node:http'
import net from 'node:net'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { play } from '../../../sim/index.ts'
import { answersNode, hosts } from './hosts.ts'

answersNode()

class Client extends EventEmitter {}

const ignore = () => {}

/** Port 7 accepts connections. Port 80 answers `/`, and hangs up on any other path. */
function serve() {
  net.createServer((socket) => socket.on('error', ignore)).listen(7)
  http.createServer(({ url, socket }, response) => (url === '/' ? response.end() : socket.end())).listen(80)
}

/** Runs `open` on host b, resets its connections, and returns the failure. */
async function failureOf(open: () => unknown, other: () => unknown = serve) {
  await using sim = hosts({ a: other, b: () => void setTimeout(open, 10) })
  const run = async () => {
    await sim.run(500)
    sim.reset('b')
    await sim.run(2000)
  }
  return await run().then(
    () => expect.unreachable(),
    (error) => error,
  )
}

const SOCKET = 'The socket was opened'
const REQUEST = 'The request was made'

/** Each is a function named `culprit`, which stacks then show. */
const CASES: [title: string, message: string, emitter: string, origin: string, { culprit: () => unknown }][] = [
  ['a reset connection', 'read ECONNRESET', 'Socket', SOCKET, { culprit: () => net.connect(7, 'a') }],
  ['a refused connection', 'connect ECONNREFUSED 10.0.0.1:8', 'Socket', SOCKET, { culprit: () => net.connect(8, 'a') }],
  ['an unknown name', 'getaddrinfo ENOTFOUND nobody', 'Socket', SOCKET, { culprit: () => net.connect(7, 'nobody') }],
  [
    'a socket whose listeners were removed',
    'read ECONNRESET',
    'Socket',
    SOCKET,
    { culprit: () => net.connect(7, 'a').on('error', ignore).removeAllListeners() },
  ],
  [
    'a wrapper that emits the error again',
    'read ECONNRESET',
    'Client',
    SOCKET,
    { culprit: () => net.connect(7, 'a').on('error', (error) => new Client().emit('error', error)) },
  ],
  [
    'a server',
    'listen EADDRNOTAVAIL: address not available 10.9.9.9:7',
    'Server',
    'The server was started',
    { culprit: () => http.createServer().listen(7, '10.9.9.9') },
  ],
  [
    'a UDP socket',
    'bind EADDRNOTAVAIL 10.9.9.9:7',
    'Socket',
    SOCKET,
    { culprit: () => dgram.createSocket('udp4').bind(7, '10.9.9.9') },
  ],
  ['a request', 'read ECONNRESET', 'ClientRequest', REQUEST, { culprit: () => http.get('http://a:7') }],
  [
    'a request without an agent',
    'socket hang up',
    'ClientRequest',
    SOCKET,
    { culprit: () => http.get('http://a/drop', { createConnection: () => net.connect(80, 'a') }) },
  ],
]

describe('An uncaught error', () => {
  it.each(CASES)('of %s names the emitter and the origin', async (_, message, emitter, origin, { culprit }) => {
    const failure = await failureOf(culprit)
    expect(failure.message.split('\n').slice(0, 3)).toEqual([
      `uncaught in b: ${message}`,
      `The ${emitter} that emitted it has no 'error' listener.`,
      expect.stringMatching(new RegExp(`^${origin} at .*socket-origins\\.test\\.ts:\\d+`)),
    ])
    expect(failure.cause).toMatchObject({ message, code: expect.stringMatching(/^E[A-Z]+$/) })
    expect(failure.cause.stack).toMatch(/^Error: .*\n +at .*socket-origins\.test\.ts/)
    expect(failure.cause.stack).toContain('culprit')
  })

  it('of an accepted socket names the call of listen', async () => {
    const startServer = () => net.createServer().listen(7)
    const { message } = await failureOf(startServer, () => {
      setTimeout(() => net.connect(7, 'b').on('error', ignore), 100)
    })
    expect(message).toMatch(/^The socket was accepted by the server that was started at .*startServer /m)
  })

  it('of a request on a reused connection names that request', async () => {
    let request: http.ClientRequest
    const second = () => (request = http.get('http://a/drop'))
    const { message } = await failureOf(() => {
      http.get('http://a/', (response) => response.resume())
      setTimeout(second, 100)
    })
    expect(request.reusedSocket).toBe(true)
    expect(message).toMatch(/^uncaught in b: socket hang up\n.*\nThe request was made at .*second /)
  })

  it('that a promise passes on blames no missing listener', async () => {
    const { message } = await failureOf(() => void once(net.connect(8, 'a'), 'connect'))
    expect(message).toMatch(
      /^uncaught in b: connect ECONNREFUSED \S+\nIt is an unhandled rejection.*\nThe socket was opened at /,
    )
  })

  it("keeps a stack that has the user's frames", async () => {
    const giveUp = (socket) => socket.destroy(new Error('too slow'))
    const { message, cause } = await failureOf(() => setTimeout(giveUp, 100, net.connect(7, 'a')))
    expect(message).toContain(SOCKET)
    expect(cause.stack).toMatch(/^Error: too slow\n +at .*giveUp /)
  })

  it('of no socket gets no explanation', async () => {
    const { message } = await failureOf(() => new Client().emit('error', new Error('mine')))
    expect(message).toMatch(/^uncaught in b: mine\nSeed 1/)
  })

  it("shows the origin in a scenario's outcome", async () => {
    const { outcome } = await play({ seed: 1, members: 1, steps: [] }, { service: () => void net.connect(8) })
    expect(outcome).toMatchObject({
      message: expect.stringContaining(SOCKET),
      stack: expect.stringMatching(/^.*\n +at .*socket-origins\.test\.ts/),
    })
  })
})

it("An HTTP server uses a later patch of net.Server's listen, as in Node", async () => {
  const listen = vi.spyOn(net.Server.prototype, 'listen')
  onTestFinished(() => listen.mockRestore())
  await using sim = hosts({ a: () => void http.createServer().listen(80) })
  await sim.run(10)
  expect(listen).toHaveBeenCalledWith(80)
})

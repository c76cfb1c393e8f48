/** Every HTTP server that users copy, under a 404, a client that leaves, and busy connections at SIGTERM. */
import { Agent, createServer, get } from 'node:http'
import { connect } from 'node:net'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { ORDINARY_KEY, podNames } from '../ordinary.ts'
import { ROOT } from '../repository.ts'
import { answersNode } from '../sim/node/hosts.ts'

answersNode()

/** A server calls one backend of each of its `roles` for a request. */
const CALLERS = [
  { path: 'dist/examples/gateway/gateway.js', roles: ['api'] },
  { path: 'dist/examples/roles/front.js', roles: ['price', 'stock'] },
  { path: 'dist/examples/tutorial/main.js', roles: ['any'] },
  { path: 'examples/integrations/pool-service.mjs', roles: ['any'] },
]
const OTHERS = [
  'dist/examples/deploy/service.js',
  'dist/examples/gateway/service.js',
  'dist/examples/roles/worker.js',
  'examples/guide/counter.mjs',
  'examples/guide/server.mjs',
  'examples/guide/shutdown.mjs',
].map((path) => ({ path }))

/** Each role has two backends, which pass their responses to `scene.answer`. */
async function start({ path, roles = [] }) {
  const entry = join(ROOT, path)
  const backends = podNames(2 * roles.length)
  const ports = { HOST: '0.0.0.0', UDP_PORT: '7390', HTTP_PORT: '8080' }
  const names = { NAME: 'server', ROLLCALL_SEEDS: ['server', ...backends].join() }
  const env = { ...ports, ...names, ROLLCALL_KEY: ORDINARY_KEY, DRAIN_MS: '310' }
  const roleOf = (name) => roles[backends.indexOf(name) % roles.length]
  const scene = { received: 0, answer: (response) => setTimeout(() => response.end('5'), 210) }
  const sim = new Simulation({
    seed: 1,
    members: ['server', 'client', ...backends],
    network: { latencyMs: 7 },
    options: (name) =>
      backends.includes(name)
        ? { keys: ORDINARY_KEY, metadata: { role: roleOf(name), http: 8080, httpPort: 8080 } }
        : { seeds: [], cluster: 'other' },
    program: (name) => (name === 'server' ? { entry, env } : undefined),
    checks: false,
    service: ({ name }) => {
      if (!backends.includes(name)) return
      createServer((_, response) => {
        scene.received++
        scene.answer(response)
      }).listen(8080)
    },
  })
  await sim.run(5317)
  const request = (options = {}) =>
    sim.call('client', () =>
      fetch('http://server:8080/tea', options).then(
        ({ status }) => status,
        ({ name }) => name,
      ),
    )
  return Object.assign(scene, { sim, request, [Symbol.asyncDispose]: () => sim[Symbol.asyncDispose]() })
}

async function expectNoBlameFor404(server) {
  await using scene = await start(server)
  scene.answer = (response) => response.writeHead(404).end()
  for (let count = 0; count < 5; count++) expect(await scene.request()).toBeLessThan(500)
  expect(scene.received).toBe(5 * server.roles.length)
  expect(Object.values(scene.sim.cluster('server').stats().poolsByName)[0]).toMatchObject({ failures: 0, setAside: 0 })
}

describe.each(CALLERS)('$path', (server) => {
  it('blames no peer for a 404', () => expectNoBlameFor404(server))

  it('repeats a failed call only while its client waits', async () => {
    await using scene = await start(server)
    scene.answer = (response) => setTimeout(() => response.destroy(), 530)
    await scene.sim.call('client', () =>
      fetch('http://server:8080/tea', { signal: AbortSignal.timeout(210) }).catch(() => {}),
    )
    await scene.sim.run(3170)
    expect(scene.received).toBe(server.roles.length)

    expect(await scene.request()).toBeGreaterThan(500)
    expect(scene.received).toBe(3 * server.roles.length)
  })
})

it.each([...CALLERS, ...OTHERS])(
  '$path outlives an aborted upload, and exits although its connections are busy',
  async (server) => {
    await using scene = await start(server)
    const { sim } = scene
    const socket = await sim.call('client', () => {
      const opened = connect(8080, 'server').on('error', () => {})
      opened.write('POST /tea HTTP/1.1\r\nHost: server\r\nContent-Length: 9\r\n\r\npart')
      return opened
    })
    await sim.run(97)
    await sim.call('client', () => void socket.destroy())

    const statuses = new Set()
    await sim.call('client', () => {
      const agent = new Agent({ keepAlive: true })
      const send = () =>
        get('http://server:8080/tea', { agent }, (reply) => {
          statuses.add(reply.resume().on('end', () => setTimeout(send, 1)).statusCode)
        }).on('error', () => {})
      for (const delayMs of [0, 11, 23]) setTimeout(send, delayMs)
    })
    await sim.run(417)
    expect([...statuses]).toEqual([200])
    sim.signal('server', 'SIGTERM')
    await sim.runUntil(() => sim.hasEnded('server'), { withinMs: 3170 })
    expect(sim.process('server').signal ?? sim.process('server').exitCode).toBeOneOf([0, 143, 'SIGTERM'])
  },
)

it.each([...CALLERS, ...OTHERS, { path: 'examples/guide/store-server.mjs' }])(
  '$path leaves and exits beside a connection that sends nothing',
  async (server) => {
    await using scene = await start(server)
    const { sim } = scene
    const cluster = sim.cluster('server')
    await sim.call('client', () => void connect(8080, 'server').on('error', () => {}))
    await sim.run(97)
    sim.signal('server', 'SIGTERM')
    await sim.runUntil(() => sim.hasEnded('server'), { withinMs: 20_000 })
    expect(cluster.state).toBe('closed')
    expect(sim.process('server').signal ?? sim.process('server').exitCode).toBeOneOf([0, 143, 'SIGTERM'])
  },
)

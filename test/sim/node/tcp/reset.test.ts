import { once } from 'node:events'
import net from 'node:net'
import { expect, it } from 'vitest'
import { describeScenario, parseScenario, play, scenarioText, Simulation } from '../../../../sim/index.ts'
import { answersNode } from '../hosts.ts'

answersNode()

function record(socket, log) {
  return socket
    .on('data', (bytes) => log.push(String(bytes)))
    .on('end', () => log.push('end'))
    .on('error', ({ code, syscall, message }) => log.push({ code, syscall, message }))
    .on('close', (hadError) => log.push({ hadError }))
}

/** What a real socket emits when its connection is reset. */
async function realReset() {
  const log = []
  const server = net.createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  const client = record(net.connect(server.address().port, '127.0.0.1'), log)
  const [[peer]] = await Promise.all([once(server, 'connection'), once(client, 'connect')])
  peer.resetAndDestroy()
  await new Promise((resolve) => client.on('close', resolve))
  server.close()
  return log
}

/** Every host runs an echo server, and m1 connects to that of `target`. */
function echo(target = 'm0') {
  const logs = { client: [], server: [] }
  const service = ({ name }) => {
    net.createServer((socket) => record(socket, logs.server).on('data', (bytes) => socket.write(bytes))).listen(7)
    const socket = record(new net.Socket(), logs.client)
    if (name === 'm1') setTimeout(() => socket.connect(7, target), 100)
    return { send: (text) => socket.write(text) }
  }
  return { logs, service }
}

it.each([
  ['m0', false],
  ['m1', false],
  ['m0', true],
])('A reset of %s gives both ends what a real socket gets (partitioned: %s)', async (host, isPartitioned) => {
  const real = await realReset()
  const { logs, service } = echo()
  await using sim = new Simulation({ seed: 1, members: 2, service })
  await sim.run(731)
  if (isPartitioned) sim.partition(['m0'])
  sim.reset(host)
  await sim.run(isPartitioned ? 1001 : 10)
  expect(logs).toEqual({ client: real, server: real })
  expect([sim.running, sim.stats().resets]).toEqual([['m0', 'm1'], 1])
})

it.each([
  ['m1', '127.0.0.1'],
  ['m2', 'm0'],
])('A reset of %s spares a connection from m1 to %s, and is not counted', async (host, target) => {
  const { logs, service } = echo(target)
  await using sim = new Simulation({ seed: 1, members: 3, service })
  await sim.run(731)
  sim.reset(host)
  await sim.run(2000)
  await sim.call('m1', ({ send }) => send('hello'))
  await sim.run(10)
  expect(logs.client).toEqual(['hello'])
  expect(sim.stats().resets).toBe(0)
})

it.each([1, 2, 3, 4, 5])('A reset after a send delivers the request and loses the reply, seed %i', async (seed) => {
  const real = await realReset()
  const { logs, service } = echo()
  const steps = [
    { atMs: 700, do: 'reset', host: 'm1', after: { moment: 'send', count: 1, withinMs: 100 } },
    { atMs: 731, do: 'call', host: 'm1', with: 'hello' },
  ]
  const { outcome } = await play({ seed, members: 2, steps }, { service, call: ({ send }, text) => send(text) })
  expect([outcome.ok, logs]).toEqual([true, { client: real, server: ['hello', ...real] }])
})

it.each(['m0', 'm1'])('A reset of %s breaks a connection that its client has just seen open', async (host) => {
  const real = await realReset()
  const service = ({ name }) => {
    if (name === 'm0') net.createServer((socket) => socket.on('error', () => {}).pipe(socket)).listen(7)
    return {}
  }
  await using sim = new Simulation({ seed: 1, members: 2, service })
  await sim.run(731)
  const log = []
  await sim.call('m1', () => once(record(net.connect(7, 'm0'), log), 'connect'))
  sim.reset(host)
  await sim.run(10)
  expect([log, sim.stats().resets]).toEqual([real, 1])
})

it('A reset step survives being written and read', () => {
  const scenario = parseScenario({ seed: 1, members: 2, steps: [{ atMs: '2s', do: 'Reset', host: 'm1' }] })
  expect(parseScenario(scenarioText(scenario))).toEqual(scenario)
  expect(describeScenario(scenario)).toContain('At 2 s, m1 has its connections reset.')
})

/** The first run of a hand-written simulation waits for real clients that are still connecting. */
import { expect, it, onTestFinished } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { connect } from './real-connection.ts'

it.each([0, 120])('A handler cannot queue a command for a real server that replies after %i ms', async (delayMs) => {
  const { client, accepted } = await connect()
  void accepted.then((socket) => socket.on('data', (bytes) => setTimeout(() => socket.write(bytes), delayMs)))
  // As with ioredis, commands wait in a queue until the server has replied twice.
  let queue = []
  client.write('AUTH')
  client.on('data', (reply) => {
    if (String(reply) === 'AUTH') return client.write('INFO')
    for (const command of queue ?? []) client.write(command)
    queue = undefined
  })
  const send = (command) => (queue === undefined ? client.write(command) : queue.push(command))
  const service = ({ cluster }) => void cluster.on('join', () => send('DEL'))
  await using sim = new Simulation({ seed: 1, members: 3, service })
  await expect(sim.runUntil(() => sim.converged())).rejects.toThrow('a real connection')
  expect(client.bytesWritten).toBe('AUTHINFO'.length)
})

it('Waits share the first run, which repeats beside a connection that never falls silent', async () => {
  async function outcome() {
    await using sim = new Simulation({ seed: 1, members: 3, service: () => ({}) })
    const waits = ['m0', 'm1'].map((host) => sim.settle(sim.cluster(host).waitFor('m2')))
    await Promise.all([sim.runUntil(() => sim.converged()), ...waits])
    return [sim.traceHash, sim.now]
  }
  const alone = await outcome()
  const { client, accepted } = await connect()
  const server = await accepted
  client.resume()
  const ticking = setInterval(() => server.write('tick'), 10)
  onTestFinished(() => clearInterval(ticking))
  expect([await outcome(), await outcome()]).toEqual([alone, alone])
})

/** Tests of a service that embeds a cluster, for Vitest and Jest: with real members, and in a simulation. */
// #region tests
import { expect, it } from 'vitest' // Jest has them without an import
import { Cluster } from 'rollcall'
import { Simulation } from 'rollcall/sim'

/** Stands for your service: a cache whose processes tell one another what to drop. */
class Cache {
  readonly entries = new Map<unknown, string>()
  readonly cluster: Cluster

  constructor(cluster: Cluster) {
    this.cluster = cluster
    cluster.on('message', ({ data }) => this.entries.delete(data))
  }
}

it('drops an entry in all processes', async () => {
  await using one = new Cluster({ name: 'one', host: '127.0.0.1', port: 0 }) // any free port; leaves at the end of the test
  await one.start()
  await using two = new Cluster({ name: 'two', host: '127.0.0.1', port: 0, seeds: [one.self.address] })
  const cache = new Cache(two)
  cache.entries.set('user:7', 'Ada')
  await two.start()

  await one.waitFor('two', { timeoutMs: 2000 })
  const heard = new Promise((resolve) => two.once('message', resolve))
  await one.broadcast('user:7')
  await heard
  expect(cache.entries.size).toBe(0)
})

it('drops it although a fifth of all packets is lost', async () => {
  await using sim = new Simulation({ seed: 1, members: 5, network: { loss: 0.2 }, service: (host) => new Cache(host.cluster) })
  await sim.runUntil(() => sim.converged(), { withinMs: 10_000 })
  for (const name of sim.running) sim.service(name).entries.set('user:7', 'Ada')
  void sim.cluster('m0').broadcast('user:7')
  await sim.runUntil(() => sim.running.every((name) => name === 'm0' || sim.service(name).entries.size === 0), { withinMs: 10_000 })
})
// #endregion

/** Rollouts and scaling of examples/deploy/stateful-set.yaml, in the order in which Kubernetes performs them. */
import { expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'

const podsOf = (count) => Array.from({ length: count }, (_, ordinal) => `hello-${ordinal}`)

class StatefulSet {
  leases = new Map()
  longestVacancyMs = 0
  #voters
  #leaseMs
  #vacantSince

  constructor(replicas, leaseMs, seed, network = {}) {
    this.#voters = podsOf(replicas)
    this.#leaseMs = leaseMs
    this.sim = new Simulation({
      seed,
      network,
      members: this.#voters,
      options: () => ({ seeds: podsOf(3).slice(0, replicas) }),
      service: ({ name, cluster, signal }) => {
        this.leases.set(name, cluster.lease('job', { voters: this.#voters, leaseMs }))
        signal.addEventListener('abort', () => this.leases.delete(name))
      },
    })
    this.sim.always('at most one holder', () => {
      const { length } = this.holders
      if (this.#vacantSince !== undefined)
        this.longestVacancyMs = Math.max(this.longestVacancyMs, this.sim.now - this.#vacantSince)
      if (length > 0) this.#vacantSince = undefined
      else if (this.hasBeenHeld) this.#vacantSince ??= this.sim.now
      this.hasBeenHeld ||= length > 0
      return length <= 1
    })
  }

  get holders() {
    return [...this.leases].filter(([, { token }]) => token !== undefined).map(([name]) => name)
  }

  async held() {
    await this.sim.runUntil(() => this.holders.length === 1, { withinMs: 3 * this.#leaseMs + 2000 })
  }

  /**
   * Under `podManagementPolicy: Parallel`, all surplus pods stop and all new ones start at once. The others are then
   * replaced from the highest ordinal. That waits for the new pods, but not for the surplus ones.
   */
  async apply(replicas) {
    const [before, after] = [this.#voters, podsOf(replicas)]
    this.#voters = after
    for (const name of before.slice(replicas)) this.sim.leave(name)
    await this.#start(after.slice(before.length), 'add')
    for (const name of before.slice(0, replicas).toReversed()) await this.replace(name)
  }

  async replace(name) {
    this.sim.leave(name)
    await this.sim.run(2000)
    await this.#start([name], 'restart')
  }

  async #start(names, how) {
    for (const name of names) this.sim[how](name)
    await this.sim.runUntil(() => names.every((name) => this.leases.get(name)?.isVoting === true), {
      withinMs: this.#leaseMs + 2000,
    })
  }
}

it.each([500, 4000, 60_000].flatMap((leaseMs) => [1, 2, 3].map((seed) => [leaseMs, seed])))(
  'A rollout that waits for isVoting leaves a lease of %i ms vacant for under 100 ms (seed %i)',
  async (leaseMs, seed) => {
    const set = new StatefulSet(3, leaseMs, seed)
    await using _sim = set.sim
    await set.held()
    await set.apply(3)
    expect(set.holders).toHaveLength(1)
    expect(set.longestVacancyMs).toSatisfy((ms) => ms > 0 && ms < 100)
  },
)

it.each(
  [
    [1, 3],
    [3, 5],
    [3, 7],
    [5, 3],
    [3, 1],
  ].flatMap(([from, to]) => [0, 0.05].map((loss) => [from, to, loss])),
)('Scaling from %i to %i voters at a loss of %d never gives two holders', async (from, to, loss) => {
  const set = new StatefulSet(from, 4000, from + to, { loss })
  await using _sim = set.sim
  await set.held()
  await set.apply(to)
  await set.held()
  expect(set.leases.size).toBe(to)
})

it.each(
  [
    [3, 4],
    [4, 5],
    [5, 4],
    [4, 3],
  ].flatMap(([from, to]) => [1, 2].map((isolated) => [from, to, isolated])),
)('Going from %i to %i voters never gives two holders while %i are cut off', async (from, to, isolated) => {
  const set = new StatefulSet(from, 4000, from + to + isolated)
  await using sim = set.sim
  await set.held()
  sim.partition(podsOf(isolated), podsOf(from).slice(isolated))
  await sim.run(6370)
  await set.apply(to)
  sim.heal()
  await sim.runUntil(() => sim.converged())
  await set.held()
  expect(set.leases.size).toBe(to)
})

it('A voter that is replaced while an earlier one is down restores the majority', async () => {
  const set = new StatefulSet(3, 4000, 1)
  await using sim = set.sim
  await set.held()
  sim.crash('hello-0')
  await sim.run(21_370)
  await set.replace('hello-1')
  await set.held()
  expect(['hello-1', 'hello-2']).toContain(set.holders[0])
})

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

  /** Scales first, from the highest ordinal when it shrinks, and then replaces the remaining pods from the highest. */
  async apply(replicas) {
    const [before, after] = [this.#voters, podsOf(replicas)]
    this.#voters = after
    for (const name of before.slice(replicas).toReversed()) await this.#stop(name)
    for (const name of after.slice(before.length)) await this.#start(name, 'add')
    for (const name of before.slice(0, replicas).toReversed()) {
      await this.#stop(name)
      await this.#start(name, 'restart')
    }
  }

  async #stop(name) {
    this.sim.leave(name)
    await this.sim.run(2000)
  }

  async #start(name, how) {
    this.sim[how](name)
    await this.sim.runUntil(() => this.leases.get(name)?.isVoting === true, { withinMs: this.#leaseMs + 2000 })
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

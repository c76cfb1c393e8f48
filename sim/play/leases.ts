/** Plays the steps that compete for a lease. It uses only the public API, and reports what it sees to the checkers. */
import type { Cluster } from '../../src/api/cluster.ts'
import type { Lease } from '../../src/features/lease/lease.ts'
import { firstHosts, isLeaseStep, type LeaseStep, type LeaseVoting, type Scenario } from '../scenario/scenario.ts'
import type { Simulation } from '../simulation/simulation.ts'

export class Leases<S, M> {
  readonly #sim: Simulation<S, M>
  /** Key: name. Bound: one per step. */
  readonly #votings: ReadonlyMap<string, LeaseVoting>
  readonly #names: Scenario['names']
  readonly #watched = new WeakSet<Lease>()

  constructor(sim: Simulation<S, M>, { steps, names }: Pick<Scenario, 'steps' | 'names'>) {
    this.#names = names
    this.#sim = sim
    this.#votings = new Map(steps.filter(isLeaseStep).map(({ lease }) => [nameOf(lease), lease]))
  }

  /** Must be called for each new process. A voter votes from its start, but competes only after a step. */
  vote(cluster: Cluster<M>): void {
    for (const voting of this.#votings.values()) {
      if (this.#votersOf(voting).includes(cluster.self.name)) void this.#open(cluster, voting).release()
    }
  }

  begin(cluster: Cluster<M>, { with: action, lease: settings }: LeaseStep): void {
    const lease = this.#open(cluster, settings)
    const voting = { ...settings, voters: this.#votersOf(settings) }
    const report = (role: 'candidate' | 'holder' | 'none'): void =>
      this.#sim.checks?.observeState(cluster, { type: 'lease', name: lease.name, voting, role })
    if (action === 'release') {
      this.#watched.delete(lease)
      void lease.release()
      return report('none')
    }
    if (this.#watched.has(lease)) return
    this.#watched.add(lease)
    report('candidate')
    lease.on('gain', ({ signal }) => {
      report('holder')
      signal.addEventListener('abort', () => report(this.#watched.has(lease) ? 'candidate' : 'none'))
    })
  }

  #open(cluster: Cluster<M>, voting: LeaseVoting): Lease {
    return cluster.lease(nameOf(voting), { voters: this.#votersOf(voting), leaseMs: voting.leaseMs })
  }

  #votersOf({ voters }: LeaseVoting): readonly string[] {
    return firstHosts({ members: voters, names: this.#names })
  }
}

/** Steps with different settings mean different leases, so members never disagree about one. */
function nameOf({ voters, leaseMs }: LeaseVoting): string {
  return `rollcall-sim-${voters}-${leaseMs}`
}

/** Turns what the services of one run see into measures. Less is better in each. */
import type { Simulation } from '../../../sim/index.ts'
import type { Cluster, Member } from '../../../src/index.ts'

/** Key: the measure. A count that is missing is zero, and a time that is missing does not apply to the run. */
export type Measures = Record<string, number>

export function isTime(measure: string): boolean {
  return measure.startsWith('time ') || measure === 'lease vacancy'
}

interface Ending {
  readonly cluster: Cluster
  readonly isGraceful: boolean
  readonly atMs: number
  /** When the last peer removed it. */
  removedMs?: number
  endedMs?: number
}

export class Observations {
  readonly #sim: Pick<Simulation, 'now' | 'running' | 'cluster'>
  readonly #counts: Measures = {}
  /** Key: instance. */
  readonly #endings = new Map<Member['instance'], Ending>()
  readonly #requests = new Set<{ readonly caller: Cluster }>()
  readonly #requestMs: number[] = []
  readonly #candidates = new Set<Cluster>()
  readonly #holders = new Set<Cluster>()
  #vacantMs: number | undefined
  #leaseChangedMs = 0
  #joinedMs = 0

  constructor(sim: Pick<Simulation, 'now' | 'running' | 'cluster'>) {
    this.#sim = sim
  }

  add(measure: string, count = 1): void {
    this.#counts[measure] = (this.#counts[measure] ?? 0) + count
  }

  asked(caller: Cluster, reply: Promise<unknown>): void {
    const request = { caller }
    const askedMs = this.#sim.now
    this.#requests.add(request)
    const settle = (isRejected: boolean): void => {
      if (!this.#requests.delete(request)) return
      this.#requestMs.push(this.#sim.now - askedMs)
      if (isRejected) this.add('rejected requests')
    }
    reply.then(
      () => settle(false),
      () => settle(true),
    )
  }

  /** A step is about to end this member. */
  ends(cluster: Cluster, isGraceful: boolean): void {
    this.#endings.set(cluster.self.instance, { cluster, isGraceful, atMs: this.#sim.now })
  }

  /** Its process has ended. Its open requests count as rejected. */
  ended(cluster: Cluster): void {
    const ending = this.#endings.get(cluster.self.instance)
    if (ending !== undefined) ending.endedMs = this.#sim.now
    for (const request of this.#requests) {
      if (request.caller === cluster && this.#requests.delete(request)) this.add('rejected requests')
    }
    this.holds(cluster, false)
    this.#candidates.delete(cluster)
  }

  joined(): void {
    this.#joinedMs = this.#sim.now
  }

  removed({ instance }: Member, reason: string): void {
    const ending = this.#endings.get(instance)
    if (ending === undefined) return this.add('false removals')
    ending.removedMs = this.#sim.now
    if (ending.isGraceful && reason === 'failed') this.add('leaves seen as failures')
  }

  competes(cluster: Cluster): void {
    this.#accountVacancy()
    this.#vacantMs ??= 0
    this.#candidates.add(cluster)
  }

  holds(cluster: Cluster, isHolder: boolean): void {
    this.#accountVacancy()
    if (isHolder) this.#holders.add(cluster)
    else this.#holders.delete(cluster)
  }

  /** Whether every running member lists exactly the running members, and no request is open. */
  get isSettled(): boolean {
    const running = this.#running()
    return this.#requests.size === 0 && this.#allListed() && running.every(({ size }) => size === running.length)
  }

  /** `quietMs` is when the last fault ended. What has not happened by now counts as happening now. */
  measures(quietMs: number): Measures {
    const { now } = this.#sim
    this.#accountVacancy()
    const endings = [...this.#endings.values()]
    const leaves = endings.filter(({ isGraceful }) => isGraceful)
    const crashes = endings.filter(({ isGraceful }) => !isGraceful)
    const untilRemoved = ({ cluster: { self }, atMs, removedMs = atMs }: Ending): number =>
      (this.#running().some((cluster) => lists(cluster, self)) ? now : removedMs) - atMs
    const times = Object.entries({
      'time to detect': crashes.map(untilRemoved),
      'time to leave': leaves.map(({ atMs, endedMs = now }) => endedMs - atMs),
      'time to notice a leave': leaves.map(untilRemoved),
      'time to heal': [Math.max(0, (this.#allListed() ? this.#joinedMs : now) - quietMs)],
      'time to settle a request': this.#requestMs,
      'lease vacancy': this.#vacantMs === undefined ? [] : [this.#vacantMs],
    }).filter(([, values]) => values.length > 0)
    return {
      ...this.#counts,
      'unsettled requests': this.#requests.size,
      ...Object.fromEntries(times.map(([name, values]) => [name, values.reduce((a, b) => a + b) / values.length])),
    }
  }

  #running(): Cluster[] {
    return this.#sim.running.map((host) => this.#sim.cluster(host))
  }

  #allListed(): boolean {
    const running = this.#running()
    return running.every((cluster) => running.every(({ self }) => lists(cluster, self)))
  }

  #accountVacancy(): void {
    const { now } = this.#sim
    const isVacant = this.#candidates.size > 0 && this.#holders.size === 0
    if (isVacant) this.#vacantMs = (this.#vacantMs ?? 0) + now - this.#leaseChangedMs
    this.#leaseChangedMs = now
  }
}

function lists(cluster: Cluster, { name, instance }: Member): boolean {
  return cluster.member(name)?.instance === instance
}

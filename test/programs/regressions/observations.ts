/** Turns what the services of one run see into measures. Less is better in each, so a rate is given as a time. */
import type { Simulation } from '../../../sim/index.ts'
import type { Cluster, Member } from '../../../src/index.ts'
import { Senders } from './senders.ts'

/** Key: the measure. A count that is missing is zero, and a time that is missing does not apply to the run. */
export type Measures = Record<string, number>

/** The only measure of a run that was stopped because it sent too many packets. */
export const STORM = 'packet storms'

/** Begins the measure of a checker that has failed the run. The checker's name follows. */
export const FAILED_CHECK = 'failed check: '

export type RequestKind = 'request' | 'follow-up' | 'poll'

export function isTime(measure: string): boolean {
  return measure.startsWith('time ')
}

interface Ending {
  readonly self: Member
  readonly how: string
  readonly atMs: number
  /** When the last peer removed it. */
  removedMs?: number
}

/** Missing messages are waited for until nothing has been sent or received for this long. */
const SILENCE_MS = 9000
const LEAST_MESSAGES_FOR_RATE = 100

export class Observations {
  readonly #sim: Simulation
  readonly #counts: Measures = {}
  /** The samples of each time. Their mean is the measure. */
  readonly #times: Record<string, number[]> = {}
  /** Key: instance. */
  readonly #endings = new Map<Member['instance'], Ending>()
  /** The members that have not yet been listed by all, and when they started. */
  readonly #newcomers = new Map<Cluster, number>()
  /** The members whose leave is in progress, and when it began. */
  readonly #leaving = new Map<Cluster, number>()
  readonly #requests = new Set<{ readonly caller: Cluster; readonly kind: string }>()
  readonly #senders = new Map<Cluster, Senders>()
  readonly #candidates = new Set<Cluster>()
  readonly #holders = new Set<Cluster>()
  readonly #load = { sent: 0, received: 0, firstMs: Infinity, lastMs: 0 }
  #leaseChangedMs = 0
  /** When the last fault ended, unless all have listed each other since. */
  #repairedMs: number | undefined

  constructor(sim: Simulation) {
    this.#sim = sim
  }

  add(measure: string, count = 1): void {
    this.#counts[measure] = (this.#counts[measure] ?? 0) + count
  }

  took(measure: string, sinceMs: number, untilMs: number = this.#sim.now): void {
    const samples = (this.#times[measure] ??= [])
    samples.push(untilMs - sinceMs)
  }

  /** A process has just started. */
  watch(cluster: Cluster): void {
    const { now } = this.#sim
    cluster.on('warning', ({ code }) => this.add(`warning ${code}`))
    cluster.on('join', () => this.#checkLists())
    cluster.on('leave', (member, reason) => this.#removed(member, reason))
    this.#senders.set(cluster, new Senders(cluster))
    if (now > 0) this.#newcomers.set(cluster, now)
  }

  /** A handler of this member has got a message. */
  heard(cluster: Cluster, from: Member): void {
    this.#senders.get(cluster)?.note(from)
  }

  sent(count: number): void {
    this.#load.sent += count
    this.#load.firstMs = Math.min(this.#load.firstMs, this.#sim.now)
    this.#load.lastMs = this.#sim.now
  }

  received(offeredMs: number): void {
    this.#load.received++
    this.#load.lastMs = this.#sim.now
    this.took('time to deliver', offeredMs)
  }

  asked(caller: Cluster, to: string, reply: Promise<unknown>, kind: RequestKind): void {
    const request = { caller, kind }
    const askedMs = this.#sim.now
    this.#requests.add(request)
    reply.then(
      () => this.#requests.delete(request) && this.took(`time to answer a ${kind}`, askedMs),
      () => {
        if (!this.#requests.delete(request)) return
        const ending = [...this.#endings.values()].find(({ self }) => self.name === to)
        this.add(`rejected ${kind}s`)
        this.took(`time to reject a ${kind}`, Math.max(askedMs, ending?.atMs ?? 0))
      },
    )
  }

  /** This member is about to end. */
  ends(cluster: Cluster, how: string): void {
    const { self } = cluster
    this.#endings.set(self.instance, { self, how, atMs: this.#sim.now })
    this.#newcomers.delete(cluster)
    if (how === 'leave') this.#leaving.set(cluster, this.#sim.now)
  }

  /** Its process has ended. Its open requests count as rejected. */
  ended(cluster: Cluster): void {
    const leftMs = this.#leaving.get(cluster)
    if (leftMs !== undefined) this.took('time to leave', leftMs)
    this.#leaving.delete(cluster)
    for (const request of this.#requests) {
      if (request.caller === cluster && this.#requests.delete(request)) this.add(`rejected ${request.kind}s`)
    }
    this.holds(cluster, false)
    this.#candidates.delete(cluster)
    this.#checkLists()
  }

  /** A fault has ended. */
  repaired(): void {
    this.#repairedMs ??= this.#sim.now
    this.#checkLists()
  }

  competes(cluster: Cluster): void {
    this.#accountVacancy()
    this.#candidates.add(cluster)
  }

  holds(cluster: Cluster, isHolder: boolean): void {
    this.#accountVacancy()
    if (isHolder) this.#holders.add(cluster)
    else this.#holders.delete(cluster)
  }

  /** Whether every running member lists exactly the running members, and no leave, request or message is under way. */
  get isSettled(): boolean {
    const running = this.#running()
    const { sent, received, lastMs } = this.#load
    if (this.#leaving.size > 0 || this.#requests.size > 0) return false
    if (received < sent && this.#sim.now - lastMs < SILENCE_MS) return false
    return running.every((cluster) => cluster.size === running.length && allList(running, cluster))
  }

  /** Ends the observation. What has not happened by now counts as happening now. */
  measures(): Measures {
    const { sent, received, firstMs, lastMs } = this.#load
    if (this.#candidates.size > 0 && this.#holders.size === 0) this.add('leases left vacant')
    for (const [cluster, { aliveWithoutLeave, goneButListed }] of this.#senders) {
      if (this.#running().includes(cluster)) this.add('senders alive without a leave', aliveWithoutLeave)
      this.add('listed senders described as gone', goneButListed)
    }
    this.add('unsettled requests', this.#requests.size)
    this.add('lost messages', Math.max(0, sent - received))
    if (received >= LEAST_MESSAGES_FOR_RATE) this.add('time per 1,000 messages', (1000 * (lastMs - firstMs)) / received)
    if (this.#repairedMs !== undefined) this.took('time to heal', this.#repairedMs)
    for (const leftMs of this.#leaving.values()) this.took('time to leave', leftMs)
    for (const startedMs of this.#newcomers.values()) this.took('time to join', startedMs)
    for (const { self, how, atMs, removedMs = atMs } of this.#endings.values()) {
      const isListed = this.#running().some((cluster) => lists(cluster, self))
      this.took(`time to notice: ${how}`, atMs, isListed ? this.#sim.now : removedMs)
    }
    const means = Object.entries(this.#times).map(([name, all]) => [name, all.reduce((a, b) => a + b) / all.length])
    return { ...this.#counts, ...Object.fromEntries(means) }
  }

  #removed({ instance }: Member, reason: string): void {
    const ending = this.#endings.get(instance)
    if (ending === undefined) return this.add('false removals')
    ending.removedMs = this.#sim.now
    if (ending.how === 'leave' && reason === 'failed') this.add('leaves seen as failures')
  }

  #checkLists(): void {
    if (this.#newcomers.size === 0 && this.#repairedMs === undefined) return
    const running = this.#running()
    for (const [cluster, startedMs] of this.#newcomers) {
      if (allList(running, cluster) && this.#newcomers.delete(cluster)) this.took('time to join', startedMs)
    }
    if (this.#repairedMs === undefined || !running.every((cluster) => allList(running, cluster))) return
    this.took('time to heal', this.#repairedMs)
    this.#repairedMs = undefined
  }

  #running(): Cluster[] {
    return this.#sim.running.map((host) => this.#sim.cluster(host))
  }

  #accountVacancy(): void {
    const { now } = this.#sim
    const isVacant = this.#candidates.size > 0 && this.#holders.size === 0
    if (isVacant) this.add('time without a lease holder', now - this.#leaseChangedMs)
    this.#leaseChangedMs = now
  }
}

function allList(clusters: readonly Cluster[], { self }: Cluster): boolean {
  return clusters.every((cluster) => lists(cluster, self))
}

function lists(cluster: Cluster, { name, instance }: Member): boolean {
  return cluster.member(name)?.instance === instance
}

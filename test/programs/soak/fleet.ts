/** Members, each in a process of its own. */
import type { ClusterOptions, Incident } from '../../../src/index.ts'
import { ordinaryOptions, podName } from '../../ordinary.ts'
import type { Bursts } from '../../processes/blocking.ts'
import { MemberProcess } from '../../processes/member-process.ts'
import type { Context } from '../../processes/member.ts'
import { ROOT } from '../../repository.ts'
import { evidenceText, type Removal } from './evidence.ts'

/** A `join` or `leave` event of one member about another. */
export interface Told {
  readonly observer: string
  readonly about: string
  readonly what: 'join' | 'leave'
  readonly atMs: number
}

/** What a member tells; `atMs` is by the clock that all processes of a machine share. */
type Report =
  | { readonly type: 'join'; readonly about: string; readonly atMs: number }
  | { readonly type: 'leave'; readonly about: string; readonly atMs: number; readonly removal: Removal }

/** A newcomer greets so many of those that run. */
const SEEDS = 3

/** Runs in each member. */
function reportAll({ cluster, report, machineMs }: Context): void {
  const observer = cluster.self.name
  cluster.on('join', ({ name }) => report({ type: 'join', about: name, atMs: machineMs() }))
  cluster.on('leave', ({ name, instance }) => {
    const incident = cluster.history().findLast((entry) => entry.name === name)
    const removal = { observer, name, instance, atMs: Date.now(), incident }
    report({ type: 'leave', about: name, atMs: machineMs(), removal })
  })
}

export class Fleet {
  /** How many calls of `blockInBursts` have been carried out. */
  finishedBursts = 0
  readonly #options: ClusterOptions
  /** Key: name; in the order in which they started. */
  readonly #running = new Map<string, MemberProcess>()
  readonly #told: Told[] = []
  /** `atMs` is by the machine's clock. */
  readonly #removals: { readonly atMs: number; readonly removal: Removal }[] = []

  constructor(options: ClusterOptions) {
    this.#options = options
  }

  get events(): readonly Told[] {
    return this.#told
  }

  get names(): readonly string[] {
    return [...this.#running.keys()]
  }

  /** Starts one more under a new name. Resolves when it has joined. */
  async start(): Promise<void> {
    const name = podName(this.#running.size)
    const seeds = [...this.#running.values()].flatMap(({ address }) => address || []).slice(0, SEEDS)
    const member = new MemberProcess(name, ROOT, { ...ordinaryOptions(name), ...this.#options, seeds })
    this.#running.set(name, member)
    member.onReport((report: Report) => this.#take(name, report))
    await Promise.all([member.run(reportAll), member.start()])
  }

  /** Whether each lists all others. */
  get isWhole(): boolean {
    const joined = new Map(this.names.map((name) => [name, new Set<string>()]))
    for (const { observer, about, what } of this.#told) {
      if (what === 'join') joined.get(observer)?.add(about)
      else joined.get(observer)?.delete(about)
    }
    return [...joined.values()].every((others) => others.size === joined.size - 1)
  }

  block(name: string, ms: number): void {
    void this.#running.get(name)?.run(({ block }, ms) => block(ms), ms)
  }

  blockInBursts(name: string, bursts: Bursts): void {
    const blocked = this.#running.get(name)?.run(({ blockInBursts }, bursts) => blockInBursts(bursts), bursts)
    void blocked?.then(() => this.finishedBursts++)
  }

  /** A line of evidence for each removal since `fromMs`, unless that member was `expected` to go. */
  async explainRemovals(fromMs: number, expected?: string): Promise<string[]> {
    const removals = this.#removals.filter(({ atMs, removal }) => atMs >= fromMs && removal.name !== expected)
    const incidents = new Map<string, readonly Incident[] | undefined>()
    for (const name of new Set(removals.map(({ removal }) => removal.name)))
      incidents.set(name, await this.#running.get(name)?.run(({ cluster }) => cluster.history()))
    return removals.map(({ atMs, removal }) => {
      const evidence = evidenceText(removal, incidents.get(removal.name))
      return `${removal.observer} removed ${removal.name} at ${Math.round(atMs - fromMs)} ms: ${evidence}`
    })
  }

  #take(name: string, report: Report): void {
    const { type, about, atMs } = report
    this.#told.push({ observer: name, about, what: type, atMs })
    if (type === 'leave') this.#removals.push({ atMs, removal: report.removal })
  }
}

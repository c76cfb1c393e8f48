/** Members of one build, each in a process of its own. */
import type { ClusterOptions, Incident } from '../../../src/index.ts'
import { ordinaryOptions, podName } from '../../ordinary.ts'
import type { Bursts } from '../../processes/blocking.ts'
import { machineMs } from '../../processes/clock.ts'
import { MemberProcess } from '../../processes/member-process.ts'
import type { Context } from '../../processes/member.ts'
import { evidenceText, type Removal } from './evidence.ts'
import { type Findings, findingsOf, type Told } from './findings.ts'

/** What a member tells; `atMs` is by the clock that all processes of a machine share. */
type Report =
  | { readonly type: 'join'; readonly about: string; readonly atMs: number }
  | { readonly type: 'leave'; readonly about: string; readonly atMs: number; readonly removal: Removal }
  | {
      readonly type: 'condition'
      readonly localHealth: number
      readonly timesLate: number
      readonly residentBytes: number
      readonly incidents: readonly Incident[] | undefined
    }

const CONDITION_EVERY_MS = 5000

/** How a process ends: by SIGKILL, by SIGSTOP, by itself, or by SIGKILL followed by a peer's `probe()`. */
export const DEATHS = ['killed', 'frozen', 'ended', 'probed'] as const
export type Death = (typeof DEATHS)[number]

/** A newcomer greets so many of those that run. */
const SEEDS = 3

/** Runs in each member. */
function reportAll({ cluster, report, machineMs }: Context, conditionEveryMs: number): void {
  const observer = cluster.self.name
  cluster.on('join', ({ name }) => report({ type: 'join', about: name, atMs: machineMs() }))
  cluster.on('leave', ({ name, instance }) => {
    const incident = cluster.history?.().findLast((entry) => entry.name === name)
    const removal = { observer, name, instance, atMs: Date.now(), incident }
    report({ type: 'leave', about: name, atMs: machineMs(), removal })
  })
  setInterval(() => {
    if (cluster.state !== 'running') return
    const { localHealth, loop } = cluster.stats()
    const incidents = cluster.history?.().filter(({ name }) => name === observer)
    report({
      type: 'condition',
      localHealth,
      timesLate: loop.timesLate,
      residentBytes: process.memoryUsage.rss(),
      incidents,
    })
  }, conditionEveryMs)
}

export class Fleet {
  /** The folder of a build of 0.2 or later. */
  readonly build: string
  /** The latest report of each member, by name. */
  readonly residentBytes: Map<string, number> = new Map()
  /** How many calls of `blockInBursts` have been carried out. */
  finishedBursts = 0
  readonly #options: ClusterOptions
  readonly #frozen: MemberProcess[] = []
  /** Key: name; in the order in which they started. */
  readonly #running = new Map<string, MemberProcess>()
  readonly #killed = new Map<string, number>()
  readonly #told: Told[] = []
  /** Each that a member has reported. */
  readonly #healths: number[] = []
  /** Key: name. */
  readonly #timesLate = new Map<string, number>()
  /** Of members that were still running. `atMs` is by the machine's clock. */
  readonly #removedAlive: { readonly atMs: number; readonly removal: Removal }[] = []
  /** Each member's own stalls as last reported, since it may be killed later. Key: name. */
  readonly #incidents = new Map<string, readonly Incident[] | undefined>()
  #started = 0

  constructor(build: string, options: ClusterOptions = {}) {
    this.build = build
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
    const name = podName(this.#started++)
    const seeds = [...this.#running.values()].flatMap(({ address }) => address || []).slice(0, SEEDS)
    const member = new MemberProcess(name, this.build, { ...ordinaryOptions(name), ...this.#options, seeds })
    this.#running.set(name, member)
    member.onReport((report: Report) => this.#take(name, report))
    await this.#unlessEnded(name, Promise.all([member.run(reportAll, CONDITION_EVERY_MS), member.start()]))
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
    void this.#unlessEnded(
      name,
      this.#running.get(name)?.run(({ block }, ms) => block(ms), ms),
    )
  }

  blockInBursts(name: string, bursts: Bursts): void {
    const blocked = this.#running.get(name)?.run(({ blockInBursts }, bursts) => blockInBursts(bursts), bursts)
    void this.#unlessEnded(
      name,
      blocked?.then(() => this.finishedBursts++),
    )
  }

  end(name: string, death: Death): void {
    const member = this.#running.get(name)
    if (member === undefined) return
    this.#running.delete(name)
    this.#killed.set(name, machineMs())
    if (death === 'ended')
      void this.#unlessEnded(
        name,
        member.run(() => process.exit(1)),
      )
    else if (death === 'frozen') member.signal('SIGSTOP')
    else void member.kill()
    if (death === 'frozen') this.#frozen.push(member)
    const [witness] = this.#running.values()
    if (death === 'probed' && witness !== undefined)
      void this.#unlessEnded(
        witness.name,
        witness.run(({ cluster }, about) => void cluster.probe(about), name),
      )
  }

  findings(): Findings {
    return findingsOf(this.#told, this.#killed, machineMs())
  }

  /** A line of evidence for each removal of a running member since `fromMs`, unless that was `expected` to go. */
  async explainRemovals(fromMs: number, expected?: string): Promise<string[]> {
    const removals = this.#removedAlive.filter(({ atMs, removal }) => atMs >= fromMs && removal.name !== expected)
    for (const name of new Set(removals.map(({ removal }) => removal.name))) {
      const victim = this.#running.get(name)
      if (victim !== undefined) this.#incidents.set(name, await victim.run(({ cluster }) => cluster.history?.()))
    }
    return removals.map(({ atMs, removal }) => {
      const evidence = evidenceText(removal, this.#incidents.get(removal.name))
      return `${removal.observer} removed ${removal.name} at ${Math.round(atMs - fromMs)} ms: ${evidence}`
    })
  }

  /** Local health on the average, and how many wake-ups were late in all. */
  get condition(): { readonly localHealth: number; readonly timesLate: number } {
    const sum = (values: Iterable<number>): number => [...values].reduce((before, value) => before + value, 0)
    return {
      localHealth: sum(this.#healths) / Math.max(1, this.#healths.length),
      timesLate: sum(this.#timesLate.values()),
    }
  }

  killFrozen(): void {
    for (const member of this.#frozen.splice(0)) void member.kill()
  }

  endAll(): void {
    this.killFrozen()
    for (const name of this.names) this.end(name, 'killed')
  }

  /** A call into a member that was ended on purpose may fail. */
  async #unlessEnded(name: string, call: Promise<unknown> | undefined): Promise<void> {
    await call?.catch((error: unknown) => {
      if (!this.#killed.has(name)) throw error
    })
  }

  #take(name: string, report: Report): void {
    if (report.type === 'condition') {
      this.#healths.push(report.localHealth)
      this.#timesLate.set(name, report.timesLate)
      this.residentBytes.set(name, report.residentBytes)
      this.#incidents.set(name, report.incidents)
      return
    }
    const { type, about, atMs } = report
    this.#told.push({ observer: name, about, what: type, atMs })
    if (type === 'leave' && atMs < (this.#killed.get(about) ?? Infinity))
      this.#removedAlive.push({ atMs, removal: report.removal })
  }
}

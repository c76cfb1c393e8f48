/** Members of one build, each in a process of its own. */
import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'
import type { ClusterOptions } from '../../../src/index.ts'
import { machineMs } from './clock.ts'
import { type Findings, findingsOf, type Told } from './findings.ts'
import type { Order, Report } from './member.ts'

const MEMBER = fileURLToPath(new URL('./member.js', import.meta.url))

/**
 * How a process ends: by SIGKILL, by SIGSTOP, by itself, or by SIGKILL, which another's service notices at once and asks for it. Version 0.1 knows
 * neither of the last two.
 */
export const DEATHS = ['killed', 'frozen', 'ended', 'probed'] as const
export type Death = (typeof DEATHS)[number]

/** A newcomer greets so many of those that run. */
const SEEDS = 3

interface Running {
  readonly process: ChildProcess
  address: string | undefined
}

export class Fleet {
  /** The folder of the build. */
  readonly build: string
  /** The latest report of each member, by name. */
  readonly residentBytes: Map<string, number> = new Map()
  /** How many `bursts` orders have been carried out. */
  finishedBursts = 0
  readonly #options: ClusterOptions
  readonly #frozen: ChildProcess[] = []
  /** Key: name; in the order in which they started. */
  readonly #running = new Map<string, Running>()
  readonly #killed = new Map<string, number>()
  readonly #told: Told[] = []
  /** Each that a member has reported. */
  readonly #healths: number[] = []
  /** Key: name. */
  readonly #timesLate = new Map<string, number>()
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
    const name = `m${this.#started++}`
    const seeds = [...this.#running.values()].flatMap(({ address }) => address ?? []).slice(0, SEEDS)
    const child = fork(MEMBER, [this.build, name, JSON.stringify(this.#options), ...seeds])
    const running: Running = { process: child, address: undefined }
    this.#running.set(name, running)
    const joined = new Promise<void>((resolve) => {
      child.on('message', (message) => {
        this.#take(name, message as Report)
        if (running.address !== undefined) resolve()
      })
    })
    await Promise.race([joined, once(child, 'exit')])
    if (running.address === undefined && !this.#killed.has(name)) throw new Error(`${name} of ${this.build} has ended before it joined`)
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

  order(name: string, order: Order): void {
    this.#running.get(name)?.process.send(order)
  }

  end(name: string, death: Death): void {
    const running = this.#running.get(name)
    this.#running.delete(name)
    this.#killed.set(name, machineMs())
    if (death === 'ended') running?.process.send({ type: 'exit' } satisfies Order)
    else running?.process.kill(death === 'frozen' ? 'SIGSTOP' : 'SIGKILL')
    if (death === 'frozen' && running !== undefined) this.#frozen.push(running.process)
    const [witness] = this.#running.values()
    if (death === 'probed') witness?.process.send({ type: 'probe', about: name } satisfies Order)
  }

  findings(): Findings {
    return findingsOf(this.#told, this.#killed, machineMs())
  }

  /** Local health on the average, and how many wake-ups were late in all. */
  get condition(): { readonly localHealth: number; readonly timesLate: number } {
    const sum = (values: Iterable<number>): number => [...values].reduce((before, value) => before + value, 0)
    return { localHealth: sum(this.#healths) / Math.max(1, this.#healths.length), timesLate: sum(this.#timesLate.values()) }
  }

  killFrozen(): void {
    for (const child of this.#frozen.splice(0)) child.kill('SIGKILL')
  }

  endAll(): void {
    this.killFrozen()
    for (const { process } of this.#running.values()) process.kill('SIGKILL')
  }

  #take(name: string, report: Report): void {
    const running = this.#running.get(name)
    if (report.type === 'started') {
      if (running !== undefined) running.address = report.address
    } else if (report.type === 'condition') {
      this.#healths.push(report.localHealth)
      this.#timesLate.set(name, report.timesLate)
      this.residentBytes.set(name, report.residentBytes)
    } else if (report.type === 'finished-bursts') {
      this.finishedBursts++
    } else this.#told.push({ observer: name, about: report.about, what: report.type, atMs: report.atMs })
  }
}

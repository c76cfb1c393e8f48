/** Real processes under load, which are replaced as a supervisor does it: by SIGTERM, and then a successor. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished } from 'vitest'
import { ordinaryOptions } from '../ordinary.ts'
import { machineMs } from './clock.ts'
import { Fleet } from './fleet.ts'
import { type MemberOptions, MemberProcess } from './member-process.ts'
import { type Load, serveOrders, startOrdering, stopOrdering } from './orders.ts'

interface Settings {
  readonly options?: MemberOptions
  /** Runs before a member starts. */
  readonly prepare?: (member: MemberProcess) => Promise<unknown>
}

interface Pod {
  /** A file, since a process that ends by a signal may not have sent its last reports. */
  readonly journal: string
  /** From then on, all members listed it. */
  readyAtMs: number
  signalledAtMs: number
}

export const isAfterSignal = ({ atMs, pod }) => atMs > pod.signalledAtMs

/** Whether a failed call is a leaver's own new order, which has been refused safely. */
export function isRefusedByLeaver(call): boolean {
  const { method, error } = call
  return method === 'order' && isAfterSignal(call) && error?.code === 'ROLLCALL_STATE' && error.mayHaveRun === false
}

/** Create it inside a test. */
export class Deployment {
  readonly #fleet = new Fleet()
  readonly #folder = mkdtempSync(join(tmpdir(), 'rollcall-deployment-'))
  readonly #pods = new Map<MemberProcess, Pod>()
  readonly #settings: Settings
  #load: Load | undefined

  constructor(settings: Settings = {}) {
    this.#settings = settings
    onTestFinished(() => rmSync(this.#folder, { recursive: true, force: true }))
  }

  get members(): readonly MemberProcess[] {
    return this.#fleet.members
  }

  /** Starts these members together. `build` is the folder of a built package. */
  async add(names: readonly string[], build: string): Promise<void> {
    const seeds = this.members.map(({ address }) => address)
    const added = await Promise.all(names.map((name) => this.#start(name, build, seeds)))
    await this.#fleet.converged()
    for (const member of added) this.#pods.get(member)!.readyAtMs = machineMs()
    if (this.#load !== undefined) await Promise.all(added.map((member) => member.run(startOrdering, this.#load)))
  }

  /** Makes all members place orders, and later ones too. */
  async startLoad(load: Load): Promise<void> {
    this.#load = load
    await this.#fleet.runAll(startOrdering, load)
  }

  /** Signals these members together, and waits until their processes have ended. */
  async remove(members: readonly MemberProcess[]): Promise<void> {
    for (const member of members) this.#pods.get(member)!.signalledAtMs = machineMs()
    const ends = await Promise.all(members.map((member) => member.terminate()))
    expect(ends).toEqual(members.map(() => (this.#settings.options?.hasShutdownHook ? 0 : 'SIGTERM')))
    this.#fleet.members = this.members.filter((member) => !members.includes(member))
  }

  /** Ends the load, and waits for the open calls. */
  async stopLoad(): Promise<void> {
    await this.#fleet.runAll(stopOrdering)
  }

  /** What all processes so far have recorded of that type (see orders.ts), each with its `pod`. */
  records(type: string) {
    return [...this.#pods].flatMap(([{ name }, pod]) =>
      readFileSync(pod.journal, 'utf8')
        .split('\n')
        .slice(0, -1)
        .filter((line) => line.startsWith(`{"type":"${type}"`))
        .map((line) => ({ ...JSON.parse(line), pod: { name, ...pod } })),
    )
  }

  /** The calls that were rejected, or were still open when their process ended. */
  failedCalls() {
    const replied = new Set(this.records('replied').map(({ id }) => id))
    const errors = new Map(this.records('rejected').map(({ id, error }) => [id, error]))
    return this.records('call')
      .filter(({ id }) => !replied.has(id))
      .map((call) => ({ ...call, error: errors.get(call.id) }))
  }

  /** The handlers that have begun, and have not reached their end. */
  cutHandlers() {
    const ended = new Set(this.records('ended').map(({ id }) => id))
    return this.records('began').filter(({ id }) => !ended.has(id))
  }

  get pods() {
    return [...this.#pods].map(([{ name }, pod]) => ({ name, ...pod }))
  }

  async #start(name: string, build: string, seeds: readonly string[]): Promise<MemberProcess> {
    const { options, prepare } = this.#settings
    const member = new MemberProcess(name, build, { ...ordinaryOptions(name), seeds, leaveOn: ['SIGTERM'], ...options })
    const journal = join(this.#folder, String(this.#pods.size))
    this.#pods.set(member, { journal, readyAtMs: Infinity, signalledAtMs: Infinity })
    this.#fleet.members = [...this.members, member]
    await member.run(serveOrders, journal)
    await prepare?.(member)
    await member.start()
    return member
  }
}

/** The keys that this member holds. It calls the user's code in batches, since thousands of keys can move at once. */
import type { Drain } from '../../cluster/drain/drain.ts'
import type { Entry } from '../../cluster/drain/work.ts'
import type { Warn } from '../../cluster/client/warn.ts'
import type { AbortKind } from '../../runtime/task-activity.ts'
import { Queue } from '../../protocol/tools/queue.ts'
import type { Settings } from './arguments.ts'
import type { Id } from './keys.ts'
import { RunWarnings } from './run-warnings.ts'
import { type Holder, Supervisor, type SupervisorParts } from './supervisor.ts'
import type { Task, TaskKey } from './types.ts'

export interface RunnerParts extends Pick<SupervisorParts, 'name' | 'surroundings' | 'unref'> {
  readonly warn: Warn
  readonly drain: Drain
  /** {@link Runner.flush} has something to do. */
  readonly onQueued: () => void
  readonly onFailed: (id: Id, count: number) => void
  readonly onStopped: (id: Id) => void
}

/** What all holdings of a runner share. */
interface HoldingParts extends SupervisorParts, Pick<RunnerParts, 'onFailed'> {
  readonly finish: (holding: Holding) => void
}

/** The tasks of one ID. There are several only if their keys' hashes collide. */
class Holding implements Holder {
  readonly id: Id
  readonly settings: Settings
  readonly supervisors: readonly Supervisor[]
  stop: AbortKind | undefined
  isFinal = false
  /** Only while `close()` waits. */
  stopped: PromiseWithResolvers<void> | undefined
  readonly #parts: HoldingParts
  #running: number

  constructor(id: Id, keys: readonly TaskKey[], settings: Settings, parts: HoldingParts) {
    this.id = id
    this.settings = settings
    this.supervisors = keys.map((key) => new Supervisor(key, this, parts))
    this.#parts = parts
    this.#running = keys.length
  }

  get task(): Task<TaskKey> {
    return this.settings.task
  }

  onFailed(count: number): void {
    this.#parts.onFailed(this.id, count)
  }

  onStopped(): void {
    if (--this.#running === 0) this.#parts.finish(this)
  }
}

export class Runner {
  readonly counts = { running: 0, restarts: 0 }
  /** How many stops have begun. */
  stopCount = 0
  readonly #parts: RunnerParts & HoldingParts
  /** From the decision to start until the task has stopped. Bound: the keys, and the tasks that do not stop. */
  readonly #held = new Map<Id, Holding>()
  /** Bound: a start and a few stops for each of them. */
  readonly #steps = new Queue<() => void>()
  /** Registered while any key is held, so that a leave waits. */
  readonly #work: Entry

  constructor(parts: RunnerParts) {
    const name = JSON.stringify(parts.name)
    // One for each kind, since its stack costs more than the abort.
    const reasons = new Map<AbortKind, Error>()
    const create = (kind: AbortKind): Error =>
      Object.assign(new DOMException(`this task of ${name} must stop on this member (${kind})`, 'AbortError'), { kind })
    this.#parts = {
      ...parts,
      counts: this.counts,
      warnings: new RunWarnings(parts.name, parts.warn),
      reasonOf: (kind) => reasons.getOrInsertComputed(kind, create),
      finish: (holding) => this.#finish(holding),
    }
    this.#work = { ticket: parts.drain.ticket('job'), consumer: `the tasks ${name}` }
  }

  get size(): number {
    return this.#held.size
  }

  get ids(): readonly Id[] {
    return [...this.#held.keys()]
  }

  /** How many wait for their first run or a restart, or cannot be stopped. */
  get waiting(): number {
    return Math.max(0, this.size - this.counts.running)
  }

  runningOf(settings: Settings): readonly TaskKey[] {
    const all = this.#held.values().flatMap((holding) => (holding.settings === settings ? holding.supervisors : []))
    return [...all.filter(({ run }) => run !== undefined).map(({ key }) => key)]
  }

  holds(id: Id): boolean {
    return this.#held.has(id)
  }

  /** Whether it holds that key, and is not stopping it. */
  runs(id: Id): boolean {
    const holding = this.#held.get(id)
    return holding !== undefined && holding.stop === undefined
  }

  /** Undefined between two runs. */
  runningSince(id: Id): number | undefined {
    const supervisor = this.#held.get(id)?.supervisors[0]
    return supervisor?.run?.isAborted === false ? supervisor.startedAt : undefined
  }

  supervisorOf(id: Id, key: string): Supervisor | undefined {
    return this.#held.get(id)?.supervisors.find((each) => String(each.key) === key)
  }

  start(id: Id, keys: readonly TaskKey[], settings: Settings): void {
    const holding = new Holding(id, keys, settings, this.#parts)
    if (this.size === 0) this.#parts.drain.work.add(this.#work)
    this.#held.set(id, holding)
    this.#enqueue(() => holding.supervisors.forEach((each) => each.start()))
  }

  /** The first kind counts, unless `lost` follows before the abort. A lost run's open calls get no time. */
  stop(id: Id, kind: 'moved' | 'dropped' | 'lost'): void {
    const holding = this.#held.get(id)
    if (holding === undefined || (holding.stop !== undefined && (kind !== 'lost' || holding.stop === kind))) return
    this.#stop(holding, kind, kind === 'lost')
  }

  /** For a leave or `close()`. `atOnce`: open calls get no time. */
  stopAll(atOnce: boolean): void {
    for (const holding of this.#held.values()) {
      if (holding.isFinal && !atOnce) continue
      holding.isFinal = true
      this.#stop(holding, holding.stop === 'lost' ? 'lost' : 'leaving', atOnce)
    }
  }

  /** Stops the IDs whose keys are no longer these. */
  keepOnly(byId: ReadonlyMap<Id, readonly TaskKey[]> = new Map()): void {
    for (const [id, { supervisors }] of this.#held) {
      const keys = byId.get(id) ?? []
      const isKept = ({ key }: Supervisor): boolean => keys.some((other) => other === key || `${other}` === `${key}`)
      if (keys.length !== supervisors.length || !supervisors.every(isKept)) this.stop(id, 'dropped')
    }
  }

  /** Resolves once all that are held now have stopped. */
  async stopped(): Promise<void> {
    const all = Array.from(this.#held.values(), (holding) => (holding.stopped ??= Promise.withResolvers()))
    for (const { promise } of all) await promise
  }

  /** Starts and stops tasks for as long as `mayGoOn` allows. It gets their number. */
  flush(mayGoOn: (done: number) => boolean): void {
    for (let done = 0; this.#steps.size > 0; done++) {
      if (done > 0 && !mayGoOn(done)) return this.#parts.onQueued()
      this.#steps.shift()?.()
    }
  }

  #stop(holding: Holding, kind: AbortKind, atOnce: boolean): void {
    this.stopCount++
    holding.stop = kind
    for (const { run } of holding.supervisors) if (run !== undefined) run.isClosed = true
    this.#enqueue(() => holding.supervisors.forEach((each) => each.stop(atOnce)))
  }

  #finish({ id, stopped }: Holding): void {
    const { drain, onStopped } = this.#parts
    this.#held.delete(id)
    drain.work.finished(this.#work)
    onStopped(id)
    if (this.size === 0) drain.work.delete(this.#work)
    stopped?.resolve()
  }

  #enqueue(step: () => void): void {
    this.#steps.push(step)
    this.#parts.onQueued()
  }
}

/**
 * Holds back the next event until an addon's jobs have called back.
 *
 * Node reports a job and a listener alike, so they are told apart by what they do. A listener calls back again and again, or stays silent
 * while no thread works. The line that created it is remembered, so that only its first use costs a wait.
 */
import { createHook } from 'node:async_hooks'
import timers from 'node:timers'
import { waitForRealWork } from '../../kernel/settle.ts'
import { callingPackages, callLocation, describePackages } from '../../service/guard/caller.ts'
import { warnOnce } from '../../service/guard/warn.ts'
import { type CodeOwner, runHandler } from '../../service/owner.ts'
import type { SimulatedNode } from '../answers.ts'

/** Captured before they are patched. */
const { setInterval, clearInterval } = timers
const cpuUsage = process.cpuUsage.bind(process)

const POLL_MS = 250
/** The process is idle if all its threads use less CPU than this between two polls. */
const IDLE_CPU_MICROS = 5000
/** How long the process may be idle, if no job from the same line has finished yet. */
const MAX_IDLE_MS = 2000
/** How long one event waits at most. This also ends an endless chain of jobs, such as a consumer's polling. */
const MAX_WAIT_MS = 30_000
/** A job on a thread of the addon's own calls back with its result, and once more when it is released. */
const MAX_CALLBACKS = 2

/** A place in the code that starts jobs of one type. */
interface Origin {
  readonly type: string
  readonly addon: string
  kind: 'unknown' | 'job' | 'listener'
}

/** The jobs of one simulation's event. */
interface Batch {
  readonly event: number
  /** How many have delivered their results directly, in real order. */
  delivered: number
  waitedMs: number
}

/** Bound: the calls of addons in the source. */
const origins = new Map<string, Origin>()
/** By scheduler: its latest batch. */
const batches = new WeakMap<object, Batch>()
/** By async ID. Bound: what hosts start in one event. */
const pending = new Map<number, Job>()

export class Job {
  readonly owner: CodeOwner
  readonly id: number
  /** Whether its result is kept for an event of its own. */
  isOrdered = false
  readonly #origin: Origin
  readonly #batch: Batch
  readonly #deliveredBefore: number
  #callbacks = 0
  #idleMs = 0
  #release: (() => void) | undefined

  constructor(owner: CodeOwner, id: number, type: string) {
    this.owner = owner
    this.id = id
    this.#origin = originOf(type)
    this.#batch = batchOf(owner.node as SimulatedNode)
    this.#deliveredBefore = this.#batch.delivered
    if (this.#origin.kind === 'listener') return
    pending.set(id, this)
    runHandler(() => {
      waitForRealWork(new Promise<void>((resolve) => (this.#release = resolve)))
      startPolling()
    })
  }

  /** Accounts for one more interval of waiting. */
  static poll(wasIdle: boolean): void {
    for (const batch of new Set([...pending.values()].map((job) => job.#batch))) batch.waitedMs += POLL_MS
    for (const job of pending.values()) {
      job.#idleMs = wasIdle ? job.#idleMs + POLL_MS : 0
      const isSilent = job.#origin.kind !== 'job' && job.#idleMs >= MAX_IDLE_MS
      if (isSilent || job.#batch.waitedMs >= MAX_WAIT_MS) job.#treatAsListener()
    }
  }

  get isPending(): boolean {
    return pending.has(this.id)
  }

  /** Called just before each callback. The run goes on only after that has returned. */
  onCallback(): void {
    if (++this.#callbacks > MAX_CALLBACKS) this.#treatAsListener()
    if (!this.isPending) return
    if (this.#origin.kind === 'unknown') this.#origin.kind = 'job'
    this.finish()
    // If another has delivered since this one started, the two were in a race.
    if (!this.isOrdered && this.#batch.delivered++ !== this.#deliveredBefore) this.#warnOfRace()
  }

  finish(): void {
    pending.delete(this.id)
    if (pending.size === 0) pausePolling()
    this.#release?.()
  }

  #warnOfRace(): void {
    const { addon, type } = this.#origin
    warnOnce(
      `jobs of ${addon}`,
      `${this.owner.name} used ${addon} for several jobs at once (${type}). They finish in real order, ` +
        'so a run that depends on their order may not repeat. Await each job before you start the next.',
    )
  }

  #treatAsListener(): void {
    const { addon, type } = this.#origin
    this.#origin.kind = 'listener'
    this.finish()
    warnOfRealTime(this.owner.name, addon, type)
  }
}

/** For jobs that Node does not know, and whose IDs must differ from its own. */
let unreportedId = 0

/** Waits for a promise for which Node has reported no job. Neon, for one, sends all results through a single channel. */
export function jobOfPromise(owner: CodeOwner, type: string, promise: Promise<unknown>): Job {
  const job = new Job(owner, --unreportedId, type)
  const settled = (): void => job.onCallback()
  promise.then(settled, settled)
  return job
}

export function warnOfRealTime(host: string, addon: string, type: string): void {
  warnOnce(
    `listener of ${addon}`,
    `${host} used ${addon}, which calls back in real time (${type}). The simulation does not wait for it, ` +
      'so a run that depends on it may not repeat. Turn that feature off in simulations, or replace it with a stub.',
  )
}

function originOf(type: string): Origin {
  return origins.getOrInsertComputed(`${type} ${callLocation()}`, () => {
    const packages = callingPackages()
    const addon = packages.length === 0 ? 'a native addon' : `the native addon of ${describePackages(packages)}`
    return { type, addon, kind: 'unknown' }
  })
}

function batchOf({ host }: SimulatedNode): Batch {
  const { scheduler } = host.process
  let batch = batches.get(scheduler)
  if (batch?.event !== scheduler.eventNumber)
    batches.set(scheduler, (batch = { event: scheduler.eventNumber, delivered: 0, waitedMs: 0 }))
  return batch
}

/** An addon may drop a job without calling back. This hook slows every promise, so it is enabled only during a wait. */
const destroyHook = createHook({ destroy: (id) => pending.get(id)?.finish() })
let poller: NodeJS.Timeout | undefined

function startPolling(): void {
  destroyHook.enable()
  if (poller !== undefined) return void poller.ref()
  let before = cpuUsage()
  poller = setInterval(() => {
    const { user, system } = cpuUsage(before)
    before = cpuUsage()
    Job.poll(user + system < IDLE_CPU_MICROS)
    if (pending.size > 0) return
    clearInterval(poller)
    poller = undefined
  }, POLL_MS)
}

/** The timer keeps its phase, or it would never fire during a chain of short jobs. */
function pausePolling(): void {
  destroyHook.disable()
  poller?.unref()
}

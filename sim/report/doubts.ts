/** Collects who suspected the running members that a fault concerns, marked them as indirect, or declared them failed. */
import { type Event, isAboutFlag, isAboutProcess, KIND } from './events.ts'
import type { Views } from './views.ts'

/** A probe that a fault has spoiled, or a change of address, shows only after the fault's end. */
const AFTERMATH_MS = 15_000

export interface Concern {
  readonly fromMs: number
  readonly toMs: number
  /** Undefined for all members. */
  readonly named: ReadonlySet<number> | undefined
  /** Defined if the fault has split the cluster. */
  readonly isLost: ((observer: number, subject: number) => boolean) | undefined
}

export class Doubts {
  readonly subjects: readonly number[] | undefined
  readonly failures: Event[] = []
  firstSuspicion: Event | undefined
  firstIndirect: Event | undefined
  /** Whether an instance that had ended was declared failed, which is not among `failures`. */
  omitsEnded: boolean = false
  readonly #concern: Concern
  /** By subject: the observers whose suspicions are open. Those are followed to their end, however late that is. */
  readonly #suspicions = new Map<number, Set<number>>()
  /** The subjects that a later fault concerns. */
  #ceded: Set<number> | 'all' = new Set()

  constructor(concern: Concern) {
    this.#concern = concern
    this.subjects = concern.isLost === undefined && concern.named !== undefined ? [...concern.named] : undefined
  }

  /** Another fault begins, which concerns these members, or all. It takes the blame if this one is over. */
  cede(subjects: readonly number[] | undefined, ms: number): void {
    const { fromMs, toMs } = this.#concern
    if (ms < toMs || ms <= fromMs || this.#ceded === 'all') return
    if (subjects === undefined) this.#ceded = 'all'
    else for (const subject of subjects) this.#ceded.add(subject)
  }

  isOver(ms: number): boolean {
    return this.#suspicions.size === 0 && (this.#ceded === 'all' || ms > this.#concern.toMs + AFTERMATH_MS)
  }

  /** `views` is just before the event. */
  apply(event: Event, views: Views): void {
    const { kind, observer, subject, atMs } = event
    if (isAboutProcess(kind)) {
      for (const suspect of this.#suspicions.keys()) this.#endSuspicion(observer, suspect)
      return
    }
    const { toMs, named, isLost } = this.#concern
    const isInTime = atMs <= toMs + AFTERMATH_MS && this.#ceded !== 'all' && !this.#ceded.has(subject)
    if (!isInTime && !this.#suspicions.has(subject)) return
    const isCutOff = isLost?.(observer, subject) === true
    if (!isCutOff && named?.has(subject) === false) return
    if (kind !== KIND.suspect && !isAboutFlag(kind)) this.#endSuspicion(observer, subject)
    if (!isCutOff && !views.listsRunning(observer, subject)) {
      this.omitsEnded ||= kind === KIND.failed
    } else if (kind === KIND.failed) {
      this.failures.push(event)
    } else if (kind === KIND.suspect && isInTime) {
      this.firstSuspicion ??= event
      this.#suspicions.getOrInsertComputed(subject, () => new Set()).add(observer)
    } else if (kind === KIND.indirect && atMs <= toMs) {
      this.firstIndirect ??= event
    }
  }

  #endSuspicion(observer: number, subject: number): void {
    const observers = this.#suspicions.get(subject)
    if (observers?.delete(observer) === true && observers.size === 0) this.#suspicions.delete(subject)
  }
}

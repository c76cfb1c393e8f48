/** Who has declared whom failed, so far. A report's sentence about one fault must also hold for the rest of the run. */
import { type Event, isAboutProcess, KIND } from './events.ts'
import type { Views } from './views.ts'

/** Whether a member was ever declared failed, and if so, whether the instance in question still ran. */
export type FailureHistory = 'never' | 'only-ended' | 'running'

export class Failures {
  /** By subject, then by observer: the declarations that still stand. */
  readonly #standing = new Map<number, Map<number, Event>>()
  readonly #failed = new Set<number>()
  readonly #failedRunning = new Set<number>()
  readonly #listed = new Set<number>()

  /** `views` is just before the event. */
  apply(event: Event, views: Views): void {
    const { kind, observer, subject } = event
    if (isAboutProcess(kind)) {
      for (const observers of this.#standing.values()) observers.delete(observer)
    } else if (kind === KIND.join) {
      this.#listed.add(subject)
      this.#standing.get(subject)?.delete(observer)
    } else if (kind === KIND.failed) {
      this.#standing.getOrInsertComputed(subject, () => new Map()).set(observer, event)
      this.#failed.add(subject)
      if (views.listsRunning(observer, subject)) this.#failedRunning.add(subject)
    }
  }

  /** By running members that have not listed the subject again. The earliest comes first. */
  standing(subjects: readonly number[]): readonly Event[] {
    const events = subjects.flatMap((subject) => [...(this.#standing.get(subject)?.values() ?? [])])
    return events.sort((one, other) => one.atMs - other.atMs)
  }

  /** Of these members, or of all. */
  historyOf(subjects: readonly number[] | undefined): FailureHistory {
    const hasAny = (set: ReadonlySet<number>): boolean => subjects?.some((one) => set.has(one)) ?? set.size > 0
    return hasAny(this.#failedRunning) ? 'running' : hasAny(this.#failed) ? 'only-ended' : 'never'
  }

  wasListed(subjects: readonly number[]): boolean {
    return subjects.some((subject) => this.#listed.has(subject))
  }
}

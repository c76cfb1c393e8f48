/** What members have said to this one alone, and what they have asked it: so that its service hears none of it twice, and answers once. */
import type { Instance, Instant, Life } from '../../../protocol/types.ts'

/** How many sends, open requests and replies are remembered: this many of each, so that no kind pushes out another. */
export const REMEMBERED_LIMIT = 16_384

/** A caller retransmits each second. After this long without a copy, it has given up or removed this member. */
export const RETRANSMITTED_MS = 30_000

/** Open requests that each instance may have even when others have used up the limit. */
const OPEN_RESERVE = 64

/** Which question is answered: one put to this member alone, or one to all. Each life numbers both. */
export interface Question {
  readonly asker: Pick<Life, 'name' | 'instance'>
  readonly number: number
  readonly toAll: boolean
}

export class Remembered {
  readonly #sends = new Table()
  readonly #open = new Table()
  readonly #answered = new Table()

  /** Whether this is a copy of a known message, which is then remembered for longer. */
  isRepeat(question: Question, now: Instant): boolean {
    return [this.#sends, this.#open, this.#answered].some((table) => table.touch(question, now) !== undefined)
  }

  answerTo(question: Question, now: Instant): Uint8Array | undefined {
    return this.#answered.touch(question, now)?.answer
  }

  /** False if there is no room for a request. Evicting an open one would run its handler again, whereas this one is retransmitted. */
  add(question: Question, asks: boolean, now: Instant): boolean {
    const table = asks ? this.#open : this.#sends
    if (!asks) table.makeRoom(now)
    else if (!table.evictStale(now) && table.sizeOf(question.asker.instance) >= OPEN_RESERVE) return false
    table.add({ question, seenAt: now })
    return true
  }

  answer(question: Question, answer: Uint8Array, now: Instant): void {
    this.#open.delete(question)
    this.#answered.makeRoom(now)
    this.#answered.add({ question, answer, seenAt: now })
  }
}

interface Seen {
  readonly question: Question
  readonly answer?: Uint8Array
  readonly seenAt: Instant
}

/** Both collections list the least recently seen first. Bound: {@link REMEMBERED_LIMIT}, and the reserve. */
class Table {
  readonly #all = new Set<Seen>()
  readonly #byInstance = new Map<Instance, Map<string, Seen>>()

  sizeOf(instance: Instance): number {
    return this.#byInstance.get(instance)?.size ?? 0
  }

  add(seen: Seen): void {
    const { instance } = seen.question.asker
    this.delete(seen.question)
    this.#byInstance.set(
      instance,
      (this.#byInstance.get(instance) ?? new Map<string, Seen>()).set(keyOf(seen.question), seen),
    )
    this.#all.add(seen)
  }

  touch(question: Question, now: Instant): Seen | undefined {
    const seen = this.delete(question)
    if (seen !== undefined) this.add({ ...seen, seenAt: now })
    return seen
  }

  delete(question: Question): Seen | undefined {
    const ofInstance = this.#byInstance.get(question.asker.instance)
    const seen = ofInstance?.get(keyOf(question))
    if (ofInstance === undefined || seen === undefined) return undefined
    this.#all.delete(seen)
    ofInstance.delete(keyOf(question))
    if (ofInstance.size === 0) this.#byInstance.delete(question.asker.instance)
    return seen
  }

  /** Evicts what is no longer retransmitted until there is room. False if that is not enough. */
  evictStale(now: Instant): boolean {
    for (const { question, seenAt } of this.#all) {
      if (this.#all.size < REMEMBERED_LIMIT) break
      if (now - seenAt < RETRANSMITTED_MS) return false
      this.delete(question)
    }
    return true
  }

  /** As a last resort the instance with the most entries loses one, so that it cannot push out those of others. */
  makeRoom(now: Instant): void {
    if (this.evictStale(now)) return
    const [oldest] = [...this.#byInstance.values()]
      .reduce((most, each) => (each.size > most.size ? each : most))
      .values()
    if (oldest !== undefined) this.delete(oldest.question)
  }
}

function keyOf({ number, toAll }: Question): string {
  return `${toAll ? '*' : ''}${number}`
}

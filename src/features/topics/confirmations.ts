/**
 * The calls of `publish()` that wait for the layer to confirm that their messages are queued, and that no subscriber is
 * congested.
 *
 * A promise for each call would take more memory than a small message, so a topic's consecutive calls form a batch with
 * one outcome. The layer refuses a batch from its first message if it can, and the outcome is then exact.
 */
import type { ClientContext } from '../../cluster/client/client.ts'
import { RollcallError } from '../../errors.ts'
import { Queue } from '../../protocol/tools/queue.ts'
import type { Missed, TopicsCommand } from './commands.ts'
import { PUBLISH_WINDOW } from './limits.ts'

/** So many batches span the largest budget. With more, a topic's latest one grows. */
const BATCHES_LIMIT = 1024

interface Batch extends PromiseWithResolvers<void> {
  /** The positions of its first and last message. */
  readonly first: number
  last: number
  /** Infinite once it takes no more calls. */
  bytes: number
  error: RollcallError | undefined
}

interface Waiting {
  /** Oldest first. */
  readonly batches: Queue<Batch>
  latest: Batch
}

type ConfirmationsContext = Pick<ClientContext<unknown, TopicsCommand>, 'surroundings' | 'post'>

export class Confirmations {
  readonly #context: ConfirmationsContext
  /** Key: topic. Bound: the service's own calls. */
  readonly #topics = new Map<string, Waiting>()
  /** The topics whose further calls all fail until the next answer, and so need only one batch. Bound: the same. */
  readonly #dropping = new Set<string>()
  #count = 0

  constructor(context: ConfirmationsContext) {
    this.#context = context
  }

  /** Whether a message of that size would join the topic's latest batch. */
  continuesBatch(topic: string, bytes: number): boolean {
    const held = this.#topics.get(topic)?.latest.bytes ?? Infinity
    if (held === Infinity) return false
    return held + bytes <= PUBLISH_WINDOW || this.#count >= BATCHES_LIMIT || this.#dropping.has(topic)
  }

  /** For a message that has been posted. Rejects if a subscriber's queue had no room for it. */
  add(topic: string, position: number, bytes: number): Promise<void> {
    const waiting = this.#topics.get(topic)
    if (waiting !== undefined && this.continuesBatch(topic, bytes)) {
      waiting.latest.last = position
      waiting.latest.bytes += bytes
      return waiting.latest.promise
    }
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const latest: Batch = { promise, resolve, reject, first: position, last: position, bytes, error: undefined }
    const batches = waiting?.batches ?? new Queue<Batch>()
    batches.push(latest)
    this.#count++
    this.#topics.set(topic, { batches, latest })
    if (waiting === undefined) this.#context.post({ type: 'drain', topic, position })
    return promise
  }

  /** A queue has begun to drop messages, which must not share the outcome of those before. */
  onOverflow(topic: string | undefined): void {
    if (topic !== undefined) this.#dropping.add(topic)
    for (const { latest } of this.#topics.values()) latest.bytes = Infinity
  }

  onMissed(name: string, missed: readonly Missed[]): void {
    for (const { topic, first, last } of missed) {
      const error = overflowError(name, topic)
      this.#dropping.delete(topic)
      for (const batch of this.#topics.get(topic)?.batches.toArray() ?? []) {
        if (batch.last < first || batch.first > last) continue
        batch.error ??= error
        batch.bytes = Infinity
      }
    }
  }

  /** Settles the calls up to that position. Later ones have crossed the layer's answer, which is then asked for again. */
  onDrained(topic: string, position: number): void {
    const waiting = this.#topics.get(topic)
    this.#dropping.delete(topic)
    if (waiting === undefined) return
    const { batches, latest } = waiting
    while (batches.size > 0 && (batches.first as Batch).last <= position) this.#settle(batches.shift() as Batch)
    if (batches.size === 0) return void this.#topics.delete(topic)
    latest.bytes = Infinity
    this.#context.post({ type: 'drain', topic, position: latest.last })
  }

  end(): void {
    for (const topic of this.#topics.keys()) this.onDrained(topic, Infinity)
  }

  #settle({ error, resolve, reject }: Batch): void {
    this.#count--
    this.#context.surroundings.handedOver()
    if (error === undefined) resolve()
    else reject(error)
  }
}

function overflowError(name: string, topic: string): RollcallError {
  const problem = `the queue for ${JSON.stringify(name)} had no room for a message on the topic ${JSON.stringify(topic)}`
  const remedy = 'await each publish() in a loop, or publish it again, although other subscribers may have got it'
  return new RollcallError('ROLLCALL_OVERFLOW', `${problem}; ${remedy}`)
}

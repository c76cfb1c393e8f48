import type { ClientContext } from '../../cluster/client/client.ts'
import { Pending } from '../../cluster/client/pending.ts'
import { budgetText, shareOf } from '../../protocol/tools/memory.ts'
import { Queue } from '../../protocol/tools/queue.ts'
import type { Timer } from '../../runtime/surroundings.ts'
import { Packer } from '../shared/payload/packer.ts'
import { costOf } from '../shared/streams/channel.ts'
import { type Gates, NO_GATES } from './waiting-calls.ts'

type EarlyContext = Pick<ClientContext<unknown, unknown>, 'lifecycle' | 'surroundings' | 'warn' | 'memory'>

/** While a `seeds` function runs, a loop pauses after so many bytes. With ample memory, the queue then lasts for eight seconds. */
const PAUSE_BYTES = 1024 * 1024
const PAUSE_MS = 100

/** The messages that are published during `start()`. They wait for its end, since their subscribers are not listed yet. */
export class EarlyPublishes {
  readonly #context: EarlyContext
  readonly #post: (topic: string, frame: Uint8Array) => Gates
  /** Oldest first. Bound: a burst, so that a subscriber's queue can take them all. */
  readonly #messages = new Queue<{ readonly topic: string; readonly frame: Uint8Array }>()
  readonly #packer = new Packer()
  #bytes = 0
  #isHolding = true
  /** Shared by the calls that wait. */
  #sent: Pending<unknown> | undefined
  #seedsCalls = 0
  #pause: Timer | undefined
  #bytesAtPause = 0

  constructor(context: EarlyContext, post: (topic: string, frame: Uint8Array) => Gates) {
    this.#context = context
    this.#post = post
  }

  /** Also true during {@link release}, so that a handler's message cannot overtake the others. */
  get isHolding(): boolean {
    return this.#isHolding
  }

  /** If the frame does not fit, ends the holding, or throws if there is no socket yet. */
  makeRoomFor(frame: Uint8Array): void {
    const { lifecycle, warn, memory } = this.#context
    const limit = shareOf(memory.budget, 'burst')
    if (this.#bytes + costOf(frame) <= limit) return
    const full = `no more than ${limit} bytes of topic messages can wait for start()`
    const remedy = `await start() or each publish(). ${budgetText(memory.budget)}`
    if (!lifecycle.isBound) throw lifecycle.error(`${full}; ${remedy}`)
    this.release()
    warn(
      { kind: 'topic-start' },
      'ROLLCALL_OVERFLOW',
      `${full}, so subscribers that are not listed yet get a gap; ${remedy}`,
    )
  }

  add(topic: string, frame: Uint8Array): Gates {
    this.#messages.push({ topic, frame: this.#packer.store(frame, this.#bytes) })
    this.#bytes += costOf(frame)
    const { surroundings } = this.#context
    if (this.#seedsCalls > 0) {
      if (this.#bytes - this.#bytesAtPause <= PAUSE_BYTES) return NO_GATES
      this.#pause ??= surroundings.timer(PAUSE_MS, () => this.#endWait(), { unref: false })
    }
    this.#sent ??= new Pending<unknown>(surroundings, { unref: true })
    return [this.#sent.promise]
  }

  /** The start waits for the `seeds` function, which may await a publish. So a call waits only briefly while it runs. */
  beforeSeedsCall(): void {
    this.#seedsCalls++
    this.#endWait()
  }

  afterSeedsCall(): void {
    if (--this.#seedsCalls === 0) this.#pause?.cancel()
  }

  /** The start is over. Once there is a socket its failure rejects no call, or a shutdown would crash the callers that do not await. */
  release(): void {
    const { lifecycle } = this.#context
    const gates = new Set<Promise<unknown>>()
    while (this.#messages.size > 0) {
      const { topic, frame } = this.#messages.shift() as { topic: string; frame: Uint8Array }
      if (lifecycle.isBound && lifecycle.isActive) for (const gate of this.#post(topic, frame)) gates.add(gate)
    }
    this.#isHolding = false
    this.#pause?.cancel()
    const queued = Promise.all(gates)
    // No call may be left to wait for it.
    queued.catch(() => {})
    if (lifecycle.isBound) this.#sent?.resolve(queued)
    else this.#sent?.reject(lifecycle.error('publish() can no longer send'))
  }

  #endWait(): void {
    this.#pause?.cancel()
    this.#sent?.resolve(undefined)
    this.#sent = this.#pause = undefined
    this.#bytesAtPause = this.#bytes
  }
}

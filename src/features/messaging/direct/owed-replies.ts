/**
 * Replies that are in transit during a graceful leave.
 *
 * A member announces its leave without waiting for a caller that has stalled, so the announcement can overtake replies.
 * So can those of handlers that are still running. It then carries a bit that keeps requests open, until an `end` frame follows the last reply.
 */
import type { LayerContext } from '../../../protocol/layer.ts'
import type { Instant } from '../../../protocol/types.ts'
import type { Channel } from '../../shared/streams/channel.ts'
import { encodeFrame } from './frames.ts'

/** In a `left` claim. */
export const REPLIES_FOLLOW = 0x1

const END = encodeFrame({ type: 'end', data: new Uint8Array(0) })

export class OwedReplies {
  readonly #members: LayerContext['members']
  readonly #channel: Channel
  /** Unacknowledged replies. Key: name. Bound: the peers with queued messages. */
  readonly #counts = new Map<string, number>()
  /** The leave was announced with replies owed. */
  #isDraining = false
  /** Whether handlers are running. Undefined unless some did at the end of the leave. */
  #isWorking: boolean | undefined

  constructor(members: LayerContext['members'], channel: Channel) {
    this.#members = members
    this.#channel = channel
  }

  get leaveBit(): number {
    return this.#isDraining ? REPLIES_FOLLOW : 0
  }

  /** The member stays open for running handlers, and then for their replies. */
  keepsOpen(isSilent: (name: string) => boolean): boolean {
    return this.#isWorking !== undefined && (this.#isWorking || this.#counts.keys().some((name) => !isSilent(name)))
  }

  setWorking(isWorking: boolean, now: Instant): void {
    this.#isWorking = isWorking
    this.#endIdlePeers(now)
  }

  add(name: string): void {
    this.#counts.set(name, (this.#counts.get(name) ?? 0) + 1)
  }

  /** A reply was acknowledged or lost. `end` waits for the last one, because the client may hold more until then. */
  settle(name: string, now: Instant): void {
    const count = (this.#counts.get(name) ?? 0) - 1
    if (count > 0) return void this.#counts.set(name, count)
    this.#counts.delete(name)
    if (this.#isDraining && !this.#isWorking) this.#channel.write(name, END, now)
  }

  /** Every peer sees the bit, and any of them may have a request that gets no reply. */
  onDepart(now: Instant): void {
    this.#isDraining = this.#counts.size > 0 || this.#isWorking === true
    this.#endIdlePeers(now)
  }

  /** Puts `end` into the last burst. */
  onEnd(now: Instant): void {
    if (this.#isWorking) this.setWorking(false, now)
    if (this.#isDraining) for (const name of this.#counts.keys()) this.#channel.write(name, END, now)
    this.#isDraining = false
  }

  #endIdlePeers(now: Instant): void {
    if (!this.#isDraining || this.#isWorking) return
    for (const { name } of this.#members.peers) if (!this.#counts.has(name)) this.#channel.write(name, END, now)
  }
}

import type { Instant } from '../../../protocol/types.ts'

const FIRST_PAUSE_MS = 25
/** To nearly a minute. */
const MAX_DOUBLINGS = 11

/** Packet loss rarely takes this many runs, in this many rounds, while none as long gets through. */
const SUSPICIOUS_RUNS = 8
const SUSPICIOUS_ROUNDS = 3

/**
 * How many consecutive segments share one datagram, which is called a run. The length halves when a run is lost, and
 * doubles again after a pause. Segments are retransmitted singly, so a path that drops long datagrams loses nothing.
 */
export class RunLength {
  /** What the path is known to carry. Never found by probing, which cannot tell a wide path from fragmentation. */
  limit: number = 1
  #length = Infinity
  #growAt = -Infinity
  #hasNewLoss = false
  /** The losses since a run was last acknowledged that was as long as the shortest of them. */
  #losses = { shortest: Infinity, runs: 0, rounds: 0 }

  get segments(): number {
    return Math.min(this.#length, this.limit)
  }

  /** Whether new losses suggest that the path is narrower than the limit. */
  takeAlarm(): boolean {
    const { runs, rounds } = this.#losses
    const isDue = this.#hasNewLoss && runs >= SUSPICIOUS_RUNS && rounds >= SUSPICIOUS_ROUNDS
    this.#hasNewLoss = false
    return isDue
  }

  onAcknowledged(length: number, now: Instant): void {
    if (length >= this.#losses.shortest) this.#losses = { shortest: Infinity, runs: 0, rounds: 0 }
    if (length >= this.#length && now >= this.#growAt) this.#length = 2 * this.segments
  }

  onLost(length: number, now: Instant): void {
    if (length === 1) return
    const losses = this.#losses
    losses.runs++
    this.#hasNewLoss = true
    // It left before the last halving.
    if (length > this.segments) return
    losses.shortest = Math.min(losses.shortest, length)
    this.#length = Math.ceil(length / 2)
    this.#growAt = now + (FIRST_PAUSE_MS << Math.min(losses.rounds++, MAX_DOUBLINGS))
  }
}

/** Linux's default limit on ICMP errors (`icmp_ratelimit`): a token bucket for each peer. */
import type { Machine } from '../machine/machine.ts'

const BURST = 6
const INTERVAL_MS = 1000

export class IcmpLimit {
  /** When each bucket is full again, by host and peer. Bound: the pairs of machines. */
  readonly #fullAtMs = new Map<Machine, Map<Machine, number>>()

  /** Whether the host may send the peer an error now. If so, that takes a token. */
  allows(host: Machine, peer: Machine, nowMs: number): boolean {
    if (host === peer) return true
    const buckets = this.#fullAtMs.getOrInsertComputed(host, () => new Map())
    const fullAtMs = Math.max(nowMs, buckets.get(peer) ?? nowMs)
    if (fullAtMs - nowMs > (BURST - 1) * INTERVAL_MS) return false
    buckets.set(peer, fullAtMs + INTERVAL_MS)
    return true
  }
}

/**
 * The one budget for all membership traffic that can wait (O2). It shrinks while this process waits for a CPU, since more packets
 * would then only make acks later.
 *
 * The kinds of traffic that are active share the rate equally, so none can starve another. Each has a virtual clock, which a packet
 * advances by its cost, and may send while that clock is less than a burst ahead of the real one.
 */
import type { Settings } from '../settings/settings.ts'
import type { Instant } from '../types.ts'

/** With CPU to spare, only the socket's buffer matters: the replies to a burst must fit. */
export const FULL_BURST = 128
export const FULL_RATE = 4000

/** Under overload there is still a burst, so that a single event on a busy host is handled as quickly as ever. */
const OVERLOAD_BURST = 18

/** A packet also costs its receiver a turn on the CPU, and often draws a reply that costs two more. */
const WAITS_PER_PACKET = 4

/** A probe crosses up to four event loops, and each may wait more than once. */
const WAITS_PER_PROBE = 8

const KINDS = ['gossip', 'probe', 'retry', 'validation', 'handshake'] as const

export type Traffic = (typeof KINDS)[number]

export class Budget {
  readonly #settings: Settings
  readonly #clocks: Record<Traffic, number>
  #cpuWaitMs = 0
  /** Undefined with CPU to spare. Only advice depends on it. */
  shortOfCpuSince: number | undefined
  #heldBackMs = 0
  #heldBackUntil = -Infinity

  constructor(settings: Settings, now: Instant) {
    this.#settings = settings
    this.#clocks = { gossip: now, probe: now, retry: now, validation: now, handshake: now }
  }

  get cpuWaitMs(): number {
    return this.#cpuWaitMs
  }

  /** For how long, in all, overload has left some kind of traffic without budget. */
  get heldBackMs(): number {
    return this.#heldBackMs
  }

  /** How much longer a probe waits for its ack (O3). Never more than the worst local health would add. */
  get graceMs(): number {
    const { probeIntervalMs, rules } = this.#settings
    return Math.min(WAITS_PER_PROBE * this.#cpuWaitMs, rules.localHealthMax * probeIntervalMs)
  }

  /** Resizes the budget. Each kind has then spent the same share of its burst as before. */
  setCpuWait(cpuWaitMs: number, now: Instant): void {
    if (cpuWaitMs === this.#cpuWaitMs) return
    const beforeMs = this.#burstMs
    this.#cpuWaitMs = cpuWaitMs
    for (const kind of KINDS)
      this.#clocks[kind] = now + (Math.max(0, this.#clocks[kind] - now) * this.#burstMs) / beforeMs
  }

  /** When the next packet of that kind may leave: `now` if it may already. */
  readyAt(kind: Traffic, now: Instant): Instant {
    return Math.max(now, this.#clocks[kind] - this.#burstMs) as Instant
  }

  allows(kind: Traffic, now: Instant): boolean {
    return this.readyAt(kind, now) <= now
  }

  /** Pays for a packet. False if it has to wait. */
  take(kind: Traffic, now: Instant): boolean {
    if (!this.allows(kind, now)) return false
    this.charge(kind, now)
    return true
  }

  /** Pays for a packet that completes an exchange, and so does not wait. */
  charge(kind: Traffic, now: Instant): void {
    this.#clocks[kind] = Math.min(Math.max(now, this.#clocks[kind]), now + 2 * this.#burstMs) + this.#costMs(kind, now)
    const readyAt = this.readyAt(kind, now)
    if (this.#cpuWaitMs === 0 || readyAt <= this.#heldBackUntil) return
    this.#heldBackMs += readyAt - Math.max(now, this.#heldBackUntil)
    this.#heldBackUntil = readyAt
  }

  /** A ping was acked, so both ends have kept up. Work that is paid this way runs at the speed of its acks. */
  refund(kind: Traffic, now: Instant): void {
    this.#clocks[kind] -= this.#costMs(kind, now)
  }

  #costMs(kind: Traffic, now: Instant): number {
    let active = 0
    for (const each of KINDS) if (each === kind || this.#clocks[each] > now) active++
    return active * this.#packetMs
  }

  get #packetMs(): number {
    return this.#cpuWaitMs > 0
      ? WAITS_PER_PACKET * this.#cpuWaitMs
      : 1000 / Math.max(FULL_RATE, this.#settings.gossipPerSecond)
  }

  get #burstMs(): number {
    const packets = this.#cpuWaitMs > 0 ? OVERLOAD_BURST : Math.max(FULL_BURST, this.#settings.gossipBurst)
    return (packets - 1) * this.#packetMs
  }
}

/**
 * A newcomer's wait for a seed that has joined (R1). The first seed to reply may be starting too, and its list would pass
 * for the cluster.
 *
 * ```
 *   unbegun ── an unjoined seed replies ──► waiting ── a joined seed replies, all seeds have replied or refused, ──► over
 *                                                      or a request timeout has passed
 * ```
 */
import type { ReplyTimes } from '../detection/reply-times.ts'
import type { Sequences } from '../detection/sequences.ts'
import type { PacketWriter } from '../packet-writer.ts'
import { type Address, addressText, type Instant, later, type Sequence } from '../types.ts'

/** Silent seeds are checked after this share of the wait. On a LAN, those that run have replied by then. */
const CHECK_AFTER = 0.05

/** As many as the transport has connected sockets. A refusal frees one for the next seed. */
const OPEN_CHECKS_LIMIT = 16

/** A handshake that has had no reply. */
export interface SilentSeed {
  readonly address: Address
}

export interface SeedWaitParts {
  readonly writer: PacketWriter
  readonly sequences: Sequences
  readonly replyTimes: ReplyTimes
}

export class SeedWait {
  /** A lookup or a search may yet yield more seeds. */
  expectsSeeds = false
  /** `start()` is about to time out, and any list is better than none. */
  isUrgent = false
  readonly #parts: SeedWaitParts
  #phase: 'unbegun' | 'waiting' | 'over' = 'unbegun'
  #deadline = Infinity
  #checkAt = Infinity
  #isChecking = false
  /** Key: address text. Bound: the seeds that are greeted during the wait. */
  readonly #checks = new Map<string, Sequence | 'refused'>()

  constructor(parts: SeedWaitParts) {
    this.#parts = parts
  }

  get isWaiting(): boolean {
    return this.#phase === 'waiting'
  }

  /** Infinite unless it is waiting. */
  get deadline(): number {
    return this.#deadline
  }

  get nextAt(): number {
    return this.#isChecking ? this.#deadline : this.#checkAt
  }

  /** Does nothing the second time. */
  begin(now: Instant): void {
    if (this.#phase !== 'unbegun') return
    const { requestTimeoutMs } = this.#parts.replyTimes
    this.#phase = 'waiting'
    this.#deadline = later(now, requestTimeoutMs)
    this.#checkAt = later(now, CHECK_AFTER * requestTimeoutMs)
  }

  end(): void {
    this.#phase = 'over'
    this.#deadline = this.#checkAt = Infinity
    this.#checks.clear()
  }

  /** Whether any seed may still turn out to have joined in time. */
  awaits(silent: readonly SilentSeed[]): boolean {
    if (this.isUrgent) return false
    return this.expectsSeeds || silent.some((seed) => this.#checkOf(seed) !== 'refused')
  }

  /**
   * Tests the ports of silent seeds, once each, and returns those seeds. They must be greeted again: one that has started
   * since the first hello would neither reply nor refuse.
   */
  checkPorts<Seed extends SilentSeed>(silent: readonly Seed[], now: Instant): readonly Seed[] {
    if (now < this.#checkAt) return []
    this.#isChecking = true
    const { writer, sequences } = this.#parts
    const open = silent.filter((seed) => typeof this.#checkOf(seed) === 'number').length
    const due = silent.filter((seed) => this.#checkOf(seed) === undefined).slice(0, OPEN_CHECKS_LIMIT - open)
    for (const { address } of due) {
      const check = sequences.next()
      this.#checks.set(addressText(address), check)
      writer.sendConnected(address, { kind: 'nack', sequence: 0 as Sequence }, check, [])
    }
    return due
  }

  /** False if no check has that number. One refusal is enough, since a process that is only starting has not joined. */
  onRefusal(check: Sequence): boolean {
    const [key] = this.#checks.entries().find(([, each]) => each === check) ?? []
    if (key !== undefined) this.#checks.set(key, 'refused')
    return key !== undefined
  }

  #checkOf({ address }: SilentSeed): Sequence | 'refused' | undefined {
    return this.#checks.get(addressText(address))
  }
}

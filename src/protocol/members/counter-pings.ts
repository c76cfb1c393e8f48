/**
 * Lets two members validate each other with three packets instead of four (V7). When a partition heals, every pair across it must.
 *
 * ```
 *   A ── ping ─────────────────► B    A has learnt first that the other is back
 *   A ◄── ack, counter-ping ──── B    A lists B
 *   A ── ack ──────────────────► B    B lists A when its claim arrives
 * ```
 */
import type { Sequences } from '../detection/sequences.ts'
import type { Settings } from '../settings/settings.ts'
import { type Address, type Instance, type Instant, type Life, sameAddress, type Sequence } from '../types.ts'
import type { Ack } from './reachability.ts'
import type { Entry, MemberTable } from './table.ts'

interface CounterPing extends Ack {
  readonly instance: Instance
  readonly address: Address
  readonly sequence: Sequence
  isAcked: boolean
}

export interface CounterPingsParts {
  readonly settings: Settings
  readonly members: MemberTable
  readonly sequences: Sequences
  readonly budget: { readonly graceMs: number }
}

export class CounterPings {
  readonly #parts: CounterPingsParts
  /** Bound: the member table. */
  readonly #pings = new WeakMap<Entry, CounterPing>()

  constructor(parts: CounterPingsParts) {
    this.#parts = parts
  }

  /** The number for the sender of a ping to ack. Undefined unless that is a failed peer at its last address. */
  begin({ name, instance }: Life, address: Address, now: Instant): Sequence | undefined {
    const entry = this.#parts.members.failed.get(name)
    if (entry === undefined || !isAt(entry, instance, address)) return undefined
    const sequence = this.#parts.sequences.next()
    this.#pings.set(entry, { instance, address, sequence, askedAt: now, isAcked: false })
    return sequence
  }

  /** False if no counter-ping waits for this ack. */
  onAck(sequence: Sequence, { name, instance }: Life): boolean {
    const entry = this.#parts.members.get(name)
    const ping = entry && this.#pings.get(entry)
    if (ping?.sequence !== sequence || ping.instance !== instance) return false
    ping.isAcked = true
    return true
  }

  /** The peer's ack, if it is as fresh as that of a probe must be. */
  takeAck(entry: Entry, now: Instant): Ack | undefined {
    const { settings, budget } = this.#parts
    const ping = this.#pings.get(entry)
    if (!ping?.isAcked) return undefined
    this.#pings.delete(entry)
    const isFresh = now - ping.askedAt < settings.probeTimeoutMs + budget.graceMs
    return isFresh && isAt(entry, ping.instance, ping.address) ? ping : undefined
  }
}

function isAt({ shown }: Entry, instance: Instance, address: Address): boolean {
  return shown?.instance === instance && sameAddress(shown.address, address)
}

/** Hands the layers their packets, with a flag for whether the sender counts as a member. */
import type { Layers } from '../layers.ts'
import type { MemberTable } from '../members/table.ts'
import { lingerMs } from '../settings/formulas.ts'
import type { Settings } from '../settings/settings.ts'
import { type Address, AMPLIFICATION, type Claim, type Instant, type Packet, saysEnded } from '../types.ts'
import type { Received } from './classify.ts'

/** For how long a member that has exited still counts, from its notice or its latest datagram. One that leaves may linger. */
export const LAST_WORDS_MS = 1000

export interface LayerGateParts {
  readonly settings: Settings
  readonly members: MemberTable
  readonly layers: Layers
}

export class LayerGate {
  readonly #parts: LayerGateParts
  /** Of members that have left: when their latest datagram for a layer arrived. */
  readonly #lastWordsAt = new WeakMap<Claim, Instant>()

  constructor(parts: LayerGateParts) {
    this.#parts = parts
  }

  pass(message: Parameters<Layers['receive']>[0], { packet, from, size, allowance }: Received, now: Instant): void {
    const replyBytes = Math.min(AMPLIFICATION * size, allowance.bytes)
    this.#parts.layers.receive(
      message,
      { sender: packet.sender, from, home: this.#homeOf(packet, now), replyBytes },
      now,
    )
  }

  /** The address held for the sender if it is listed, wherever NAT makes it send from. Its leave may overtake its last messages. */
  #homeOf({ sender, isLate }: Packet, now: Instant): Address | undefined {
    const entry = this.#parts.members.get(sender.name)
    if (isLate === true || entry?.shown?.instance !== sender.instance || entry.isWithheld) return undefined
    if (entry.verdict !== 'gone') return entry.shown.address
    const { claim, heldSince } = entry
    const countsForMs = saysEnded(claim) ? LAST_WORDS_MS : lingerMs(this.#parts)
    if (claim.state !== 'left' || now - (this.#lastWordsAt.get(claim) ?? heldSince) >= countsForMs) return undefined
    this.#lastWordsAt.set(claim, now)
    return entry.shown.address
  }
}

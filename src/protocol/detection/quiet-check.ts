import type { ListedMembers } from '../members/roster.ts'
import type { Entry } from '../members/table.ts'
import type { Settings } from '../settings/settings.ts'
import { type Instant, later, type Message, type Sequence } from '../types.ts'
import { CLOCK_RATE_MARGIN } from './stall.ts'

type Ack = Extract<Message, { kind: 'ack' }>

export interface QuietCheckParts {
  readonly members: ListedMembers
  readonly settings: Settings
  /** Probes a peer at once, and returns the sequence number of its ack. Undefined while this member is leaving or hung. */
  readonly ping: (peer: Entry, now: Instant) => Sequence | undefined
}

/** With more peers the check fails without a probe. */
const PEERS_LIMIT = 64

/**
 * Proves that no member joined or left during a possible suspend.
 * The proof is the digest in an ack, which states how long its sender's list has been unchanged. Every peer must give it,
 * because those on this machine were suspended too.
 */
export class QuietCheck {
  /** The suspend, if it was one, began after this instant and lasted `jumpMs`. */
  readonly since: Instant
  readonly jumpMs: number
  /** When the check fails unless it has passed. */
  deadline: Instant
  readonly #members: ListedMembers
  /** The probes without an ack. Key: name. Bound: {@link PEERS_LIMIT}. */
  readonly #probes = new Map<string, Sequence | undefined>()
  #isRefuted: boolean

  constructor({ members, settings, ping }: QuietCheckParts, since: Instant, jumpMs: number, now: Instant) {
    this.since = since
    this.jumpMs = jumpMs
    this.#members = members
    this.#isRefuted = members.peers.length > PEERS_LIMIT
    this.deadline = this.#isRefuted ? now : later(now, settings.probeIntervalMs)
    if (!this.#isRefuted) for (const peer of members.peers) this.#probes.set(peer.name, ping(peer, now))
  }

  get hasPassed(): boolean {
    return !this.#isRefuted && this.#probes.size === 0
  }

  /** Other acks may have waited in the socket since before the suspend, and a relayed one has the helper's digest. */
  onAck(name: string, { sequence, relayed, digest }: Ack, now: Instant): void {
    if (this.#probes.get(name) !== sequence || relayed !== undefined) return
    this.#probes.delete(name)
    if (this.#members.agrees(digest) && CLOCK_RATE_MARGIN * digest.quietMs >= now - this.since + this.jumpMs) return
    this.#isRefuted = true
    this.deadline = now
  }
}

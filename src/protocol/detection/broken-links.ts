/**
 * Marks the peers that this member reaches only through others, and clears the marks again (P11 to P13).
 * An *episode* lasts while any peer is marked, and is reported once.
 */
import { plainPing } from '../gossip/introduction.ts'
import { isIndirect, onLinkBroken, onLinkReported, onLinkRestored } from '../members/reachability.ts'
import type { Entry } from '../members/table.ts'
import type { Outbox, PeerEvent } from '../outbox.ts'
import { type Claim, type Instant, type Life, type Sequence } from '../types.ts'
import type { Helpers } from './helpers.ts'
import { LinkChecks, type LinkChecksParts } from './link-checks.ts'

/** The report waits so many intervals at most for the open checks, so that it can name their peers too. */
const REPORT_WITHIN = 5

export interface BrokenLinksParts extends LinkChecksParts {
  readonly roster: { tell(event: PeerEvent, now: Instant): void }
  readonly outbox: Outbox
}

interface Episode {
  /** Undefined once it is reported. */
  reportBy: number | undefined
  nextPingAt: number
}

export class BrokenLinks {
  readonly checks: LinkChecks
  readonly #parts: BrokenLinksParts
  /** Least recently pinged first. It may have peers that have left or restarted since. Bound: the peers. */
  readonly #marked = new Set<Entry>()
  #episode: Episode | undefined
  /** Since this part was last idle. */
  #hasCheckedAll = false

  constructor(parts: BrokenLinksParts, helpers: Helpers) {
    this.#parts = parts
    this.checks = new LinkChecks(parts, helpers, {
      onRelayed: (now) => this.#checkAllOnce(now),
      onBroken: (peer, now) => this.#mark(peer, now),
    })
  }

  /** Infinite in a healthy cluster. */
  get nextAt(): number {
    return Math.min(this.checks.nextAt, this.#episode?.nextPingAt ?? Infinity)
  }

  /** Any direct ack shows that the link works both ways. Returns whether the ack belongs to a check. */
  onAck(sequence: Sequence, target: Life, helper: string | undefined, now: Instant): boolean {
    const peer = this.#parts.members.member(target)
    if (peer === undefined) return false
    if (helper !== undefined) return this.checks.onRelayedAck(peer, sequence, helper, now)
    if (isIndirect(peer)) {
      onLinkRestored(peer)
      this.#show(peer, now)
      // Links that broke together are mostly repaired together.
      this.#pingNext(now)
    }
    return this.checks.onDirectAck(peer, sequence)
  }

  /** Call from {@link BrokenLinks.nextAt} on. */
  duties(now: Instant): void {
    if (now >= this.checks.nextAt) this.checks.duties(now)
    if (now >= (this.#episode?.nextPingAt ?? Infinity)) this.#pingNext(now)
    if (this.#episode !== undefined) this.#reportIfDue(this.#episode, now)
    else if (this.checks.nextAt === Infinity) this.#hasCheckedAll = false
  }

  /** Links seldom break alone, and a large cluster takes minutes to probe them all. */
  #checkAllOnce(now: Instant): void {
    if (!this.#hasCheckedAll) this.checks.checkAll(now)
    this.#hasCheckedAll = true
  }

  #mark(peer: Entry, now: Instant): void {
    if (isIndirect(peer)) return
    const { probeIntervalMs } = this.#parts.settings
    onLinkBroken(peer, now)
    this.#show(peer, now)
    this.#marked.add(peer)
    this.#episode ??= { reportBy: now + REPORT_WITHIN * probeIntervalMs, nextPingAt: now + probeIntervalMs }
  }

  #show({ shown, returns }: Entry, now: Instant): void {
    this.#parts.roster.tell({ type: 'update', claim: shown as Claim, returns }, now)
  }

  /** Pings the marked peer whose turn it is, or ends the episode. */
  #pingNext(now: Instant): void {
    const { settings, writer, sequences, budget } = this.#parts
    for (const each of this.#marked) if (!isIndirect(each)) this.#marked.delete(each)
    const [peer] = this.#marked
    if (peer === undefined || this.#episode === undefined) {
      this.#episode = undefined
      this.#hasCheckedAll = false
      return
    }
    this.#episode.nextPingAt = now + settings.probeIntervalMs
    if (!budget.take('probe', now)) return
    this.#marked.delete(peer)
    this.#marked.add(peer)
    const target = peer.shown as Claim
    writer.limited(target.address, plainPing(target, sequences.next()))
  }

  #reportIfDue(episode: Episode, now: Instant): void {
    if (episode.reportBy === undefined || (now < episode.reportBy && this.checks.nextAt !== Infinity)) return
    episode.reportBy = undefined
    const peers = [...this.#marked].filter((peer) => isIndirect(peer) && !peer.reachability.isLinkReported)
    if (peers.length === 0) return
    for (const peer of peers) onLinkReported(peer)
    this.#parts.outbox.tell({
      type: 'broken-links',
      peers: peers.map(({ shown }) => shown as Claim),
    })
  }
}

/**
 * Tells a broken link from packet loss (P11). A check begins when a probe gets no direct ack, and any direct ack ends it.
 *
 * ```
 *            12 pings             a helper relays an ack               12 pings
 *   pinging ─────────► searching ────────────────────────► confirming ─────────► the link is broken
 * ```
 *
 * The relayed ack in the middle shows that the peer is running, so neither a crash nor a stall passes for a broken link.
 * A check suspects nobody, and can therefore afford to try every helper.
 */
import { pingRequest, plainPing } from '../gossip/introduction.ts'
import { isIndirect } from '../members/reachability.ts'
import type { Entry, MemberTable } from '../members/table.ts'
import type { Budget } from '../overload/budget.ts'
import type { PacketWriter } from '../packet-writer.ts'
import type { Settings } from '../settings/settings.ts'
import { type Claim, type Instant, later, sameAddress, type Sequence } from '../types.ts'
import type { Helpers } from './helpers.ts'
import type { Sequences } from './sequences.ts'

/** At 20 % loss each way, both series and the probe's own three pings fail by chance once in 10^12 probes. */
const PINGS_PER_SERIES = 12
const STEPS_PER_INTERVAL = 5

/** How long a search waits after it has asked the last helper. It asks none twice, as a silent bridge may be overloaded. */
const SEARCH_PATIENCE_STEPS = 2 * STEPS_PER_INTERVAL

/** While the bridge is slow, searches begin so many relay times apart (P14). */
const RELAY_TIMES_PER_SEARCH = 16

/** {@link LinkChecks.checkAll} waits while so many checks are open, since the searches of all members may meet at one bridge. */
const AT_ONCE = 4

export interface LinkChecksParts {
  readonly settings: Settings
  readonly members: MemberTable
  readonly sequences: Sequences
  readonly writer: PacketWriter
  readonly budget: Budget
}

export interface LinkFindings {
  /** A peer is running, and its link is very likely broken. */
  onRelayed(now: Instant): void
  onBroken(peer: Entry, now: Instant): void
}

interface Check {
  readonly target: Claim
  readonly sequence: Sequence
  readonly startsAt: Instant
  phase: 'pinging' | 'searching' | 'confirming'
  /** Within the phase. */
  steps: number
  /** The helpers whose turn is still to come. Bound: the members. */
  untried: Entry[]
}

export class LinkChecks {
  readonly #parts: LinkChecksParts
  readonly #helpers: Helpers
  readonly #findings: LinkFindings
  /** Bound: the peers, as for the next. */
  readonly #open = new Map<Entry, Check>()
  #waiting: Entry[] = []
  #searchedAt = -Infinity
  /** Infinite while there is nothing to check. */
  nextAt: number = Infinity

  constructor(parts: LinkChecksParts, helpers: Helpers, findings: LinkFindings) {
    this.#parts = parts
    this.#helpers = helpers
    this.#findings = findings
  }

  check(peer: Entry, now: Instant): void {
    this.#begin(peer, now)
  }

  /** A working link costs one ping. */
  checkAll(now: Instant): void {
    this.#waiting = [...this.#parts.members.peers]
    this.nextAt = Math.min(this.nextAt, now)
  }

  /** Returns whether the ack is to a ping of the check. */
  onDirectAck(peer: Entry, sequence: Sequence): boolean {
    const check = this.#open.get(peer)
    this.#open.delete(peer)
    this.#helpers.forget(peer.name)
    return check?.sequence === sequence
  }

  /** False if no check waits for it. */
  onRelayedAck(peer: Entry, sequence: Sequence, helper: string, now: Instant): boolean {
    const check = this.#open.get(peer)
    if (check?.sequence !== sequence || check.phase !== 'searching') return false
    enter(check, 'confirming')
    this.#helpers.onRelayedAck(peer.name, helper)
    this.#findings.onRelayed(now)
    return true
  }

  /** Call from {@link LinkChecks.nextAt} on. Steps that a stall has delayed are not made up for. */
  duties(now: Instant): void {
    while (this.#open.size < AT_ONCE && this.#waiting.length > 0) this.#pingAndCheck(this.#waiting.pop() as Entry, now)
    for (const [peer, check] of this.#open) {
      if (!this.#applies(check, peer)) this.#open.delete(peer)
      else if (now >= check.startsAt && !isProbablyDown(peer, check)) this.#step(peer, check, now)
    }
    const isIdle = this.#open.size + this.#waiting.length === 0
    this.nextAt = isIdle ? Infinity : now + this.#parts.settings.probeIntervalMs / STEPS_PER_INTERVAL
  }

  #pingAndCheck(peer: Entry, now: Instant): void {
    const check = isIndirect(peer) ? undefined : this.#begin(peer, now)
    if (check !== undefined) this.#ping(check)
  }

  /** It waits for an interval, in which a direct ack usually turns out to have been merely slow. */
  #begin(peer: Entry, now: Instant): Check | undefined {
    const { settings, members, sequences } = this.#parts
    const hasHelpers = settings.indirectProbes > 0 && members.peers.length > 1
    if (!hasHelpers || !peer.isListed || this.#open.has(peer)) return undefined
    const startsAt = later(now, settings.probeIntervalMs)
    const check: Check = {
      target: peer.shown as Claim,
      sequence: sequences.next(),
      startsAt,
      phase: 'pinging',
      steps: 0,
      untried: [],
    }
    this.#open.set(peer, check)
    this.nextAt = Math.min(this.nextAt, startsAt)
    return check
  }

  #ping({ target, sequence }: Check): void {
    this.#parts.writer.limited(target.address, plainPing(target, sequence))
  }

  #applies({ target }: Check, { isListed, shown }: Entry): boolean {
    return isListed && shown?.instance === target.instance && sameAddress(shown.address, target.address)
  }

  #step(peer: Entry, check: Check, now: Instant): void {
    if (!this.#parts.budget.take('probe', now)) return
    if (check.phase === 'pinging' && check.steps === PINGS_PER_SERIES) return this.#beginSearch(peer, check, now)
    if (check.phase === 'searching') return this.#search(peer, check)
    if (check.steps++ < PINGS_PER_SERIES) return this.#ping(check)
    this.#open.delete(peer)
    this.#findings.onBroken(peer, now)
  }

  /** The likeliest helper is asked alone, and then the others take turns. */
  #beginSearch(peer: Entry, check: Check, now: Instant): void {
    if (this.#helpers.isBridgeSlow && now < this.#searchedAt + RELAY_TIMES_PER_SEARCH * this.#helpers.relayMs) return
    this.#searchedAt = now
    enter(check, 'searching')
    check.untried = [...this.#helpers.choose(peer.name, this.#parts.members.size)]
    this.#askNext(1, check)
  }

  #search(peer: Entry, check: Check): void {
    if (check.untried.length > 0) this.#askNext(this.#parts.settings.indirectProbes, check)
    else if (++check.steps === SEARCH_PATIENCE_STEPS) this.#open.delete(peer)
  }

  #askNext(count: number, { untried, target, sequence }: Check): void {
    for (const { shown } of untried.splice(0, count))
      this.#parts.writer.bare((shown as Claim).address, pingRequest(target, sequence))
  }
}

function enter(check: Check, phase: Check['phase']): void {
  check.phase = phase
  check.steps = 0
}

/** After a failed probe, a check waits for the peer's refutation. A real failure therefore costs no further packet. */
function isProbablyDown({ verdict, reachability }: Entry, { phase, steps }: Check): boolean {
  return verdict === 'suspect' && reachability.missedProbes > 0 && phase === 'pinging' && steps === 0
}

/**
 * Tells a broken link from packet loss (P11). A check tests one flow, and a direct ack on that flow ends it. The main port's
 * is tested when a probe gets no direct ack, and a new one when `probe()` gets an ack only at the main port (P15).
 *
 * ```
 *            12 pings             a helper relays an ack               12 pings
 *   pinging ─────────► searching ────────────────────────► confirming ─────────► the link is broken
 * ```
 *
 * The relayed ack in the middle shows that the peer is running, so neither a crash nor a stall passes for a broken link.
 * In a check of new flows it goes to a fresh port too, and so shows that this member's own firewall admits it.
 * A check suspects nobody, and can therefore afford to try every helper.
 */
import { pingRequest, plainPing } from '../gossip/introduction.ts'
import { type Flow, isIndirect } from '../members/reachability.ts'
import type { Entry, MemberTable } from '../members/table.ts'
import type { Budget } from '../overload/budget.ts'
import type { PacketWriter } from '../packet-writer.ts'
import type { Settings } from '../settings/settings.ts'
import { type Claim, type Instant, later, type Message, sameAddress, type Sequence } from '../types.ts'
import type { Helpers } from './helpers.ts'
import { freshTwinOf, type Sequences } from './sequences.ts'

/** At 20 % loss each way, both series and the probe's own three pings fail by chance once in 10^12 probes. */
const PINGS_PER_SERIES = 12
const STEPS_PER_INTERVAL = 5

/** How long a search waits after it has asked the last helper. It asks none twice, as a silent bridge may be overloaded. */
const SEARCH_PATIENCE_STEPS = 2 * STEPS_PER_INTERVAL

/** While the bridge is slow, searches begin so many relay times apart (P14). */
const RELAY_TIMES_PER_SEARCH = 16

/** {@link LinkChecks.checkAll} waits while so many checks are open, since the searches of all members may meet at one bridge. */
const AT_ONCE = 4

/** The longest round trip that is no broken link, in intervals. The two series of a check take as long. */
const SLOWEST_LINK = 5

const FLOWS: readonly Flow[] = ['main', 'fresh']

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
  onBroken(peer: Entry, flow: Flow, now: Instant): void
  /** No helper has relayed an ack to a fresh port, so nothing shows that such ports work at all. */
  onNoFreshPort(peer: Entry, now: Instant): void
}

interface Check {
  readonly target: Claim
  flow: Flow
  /** For the main port. Fresh ports use its twin. */
  readonly sequence: Sequence
  readonly startsAt: Instant
  phase: 'pinging' | 'searching' | 'confirming'
  /** Within the phase. */
  steps: number
  firstFreshPingAt: Instant | undefined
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

  /** The main port has had an ack, so only new flows are left to check. Returns false if no member could help with that. */
  checkNewFlows(peer: Entry, now: Instant): boolean {
    const check = this.#open.get(peer) ?? this.#begin(peer, now)
    if (check === undefined) return false
    // The search must be repeated from a fresh port.
    if (check.flow === 'main' && check.phase !== 'pinging') enter(check, 'pinging', PINGS_PER_SERIES)
    check.flow = 'fresh'
    // A repaired link should not keep its mark for another interval.
    if (isIndirect(peer)) this.#pingOnce(peer, check, now)
    return true
  }

  /** A working link costs one ping. */
  checkAll(now: Instant): void {
    this.#waiting = [...this.#parts.members.peers]
    this.nextAt = Math.min(this.nextAt, now)
  }

  /** The flow on which a check has sent that ping, if one has. */
  flowOf(peer: Entry, sequence: Sequence): Flow | undefined {
    const check = this.#open.get(peer)
    return check && FLOWS.find((flow) => sequenceOf(check, flow) === sequence)
  }

  /** Ends the peer's check. With `flow`, only if it tests that one. */
  end(peer: Entry, flow?: Flow): void {
    if (flow === undefined || this.#open.get(peer)?.flow === flow) this.#open.delete(peer)
  }

  /** A plain ping, which no transport copies to another flow. */
  ping(target: Claim, flow: Flow, sequence: Sequence): void {
    if (flow === 'main') this.#parts.writer.limited(target.address, plainPing(target, sequence))
    else this.#sendFresh(target, plainPing(target, sequence))
  }

  /** False if no check waits for it. */
  onRelayedAck(peer: Entry, sequence: Sequence, helper: string, now: Instant): boolean {
    const check = this.#open.get(peer)
    if (check?.phase !== 'searching' || sequenceOf(check, check.flow) !== sequence) return false
    enter(check, 'confirming')
    this.#helpers.onRelayedAck(peer.name, helper)
    if (check.flow === 'main') this.#findings.onRelayed(now)
    return true
  }

  /** Call from {@link LinkChecks.nextAt} on. Steps that a stall has delayed are not caught up on. */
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
    if (check !== undefined) this.#pingOnce(peer, check, now)
  }

  /** It waits for an interval, in which the missing ack usually turns out to have been merely slow. */
  #begin(peer: Entry, now: Instant): Check | undefined {
    const { settings, members, sequences } = this.#parts
    const hasHelpers = settings.indirectProbes > 0 && members.peers.length > 1
    if (!hasHelpers || !peer.isListed || this.#open.has(peer)) return undefined
    const startsAt = later(now, settings.probeIntervalMs)
    const check: Check = {
      target: peer.shown as Claim,
      flow: 'main',
      sequence: sequences.next(),
      startsAt,
      phase: 'pinging',
      steps: 0,
      firstFreshPingAt: undefined,
      untried: [],
    }
    this.#open.set(peer, check)
    this.nextAt = Math.min(this.nextAt, startsAt)
    return check
  }

  /** A doubted link gets pings on both flows from the start, so that the check need not begin again if the main one opens. */
  #pingOnce(peer: Entry, check: Check, now: Instant): void {
    const flow = peer.reachability.doubt !== undefined && check.steps % 2 === 1 ? 'fresh' : check.flow
    if (flow === 'fresh') check.firstFreshPingAt ??= now
    this.ping(check.target, flow, sequenceOf(check, flow))
  }

  #sendFresh({ address }: Claim, message: Message): void {
    this.#parts.writer.fresh(address, message, (SLOWEST_LINK + 1) * this.#parts.settings.probeIntervalMs)
  }

  #applies({ target }: Check, { isListed, shown }: Entry): boolean {
    return isListed && shown?.instance === target.instance && sameAddress(shown.address, target.address)
  }

  #step(peer: Entry, check: Check, now: Instant): void {
    // The service waits for the result of a doubt, and `probe()` has a limit of its own.
    if (peer.reachability.doubt === undefined && !this.#parts.budget.take('probe', now)) return
    if (check.phase === 'pinging' && check.steps === PINGS_PER_SERIES) return this.#beginSearch(peer, check, now)
    if (check.phase === 'searching') return this.#search(peer, check, now)
    if (check.steps++ < PINGS_PER_SERIES || this.#mayBeSlow(check, now)) return this.#pingOnce(peer, check, now)
    this.#open.delete(peer)
    this.#findings.onBroken(peer, check.flow, now)
  }

  /** A check that has turned to new flows late has not yet given them the time of a slow link. */
  #mayBeSlow({ flow, firstFreshPingAt }: Check, now: Instant): boolean {
    return flow === 'fresh' && now < (firstFreshPingAt ?? now) + SLOWEST_LINK * this.#parts.settings.probeIntervalMs
  }

  /** The likeliest helper is asked alone, and then the others take turns. */
  #beginSearch(peer: Entry, check: Check, now: Instant): void {
    if (this.#helpers.isBridgeSlow && now < this.#searchedAt + RELAY_TIMES_PER_SEARCH * this.#helpers.relayMs) return
    this.#searchedAt = now
    enter(check, 'searching')
    check.untried = [...this.#helpers.choose(peer.name, this.#parts.members.size)]
    this.#askNext(1, check)
  }

  #search(peer: Entry, check: Check, now: Instant): void {
    if (check.untried.length > 0) return this.#askNext(this.#parts.settings.indirectProbes, check)
    if (++check.steps < SEARCH_PATIENCE_STEPS) return
    this.#open.delete(peer)
    if (check.flow === 'fresh') this.#findings.onNoFreshPort(peer, now)
  }

  #askNext(count: number, check: Check): void {
    const request = pingRequest(check.target, sequenceOf(check, check.flow))
    for (const { shown } of check.untried.splice(0, count)) {
      if (check.flow === 'main') this.#parts.writer.bare((shown as Claim).address, request)
      else this.#sendFresh(shown as Claim, request)
    }
  }
}

function enter(check: Check, phase: Check['phase'], steps = 0): void {
  check.phase = phase
  check.steps = steps
}

function sequenceOf({ sequence }: Check, flow: Flow): Sequence {
  return flow === 'main' ? sequence : freshTwinOf(sequence)
}

/** After a failed probe, a check waits for the peer's refutation. A real failure therefore costs no further packet. */
function isProbablyDown({ verdict, reachability }: Entry, { phase, steps }: Check): boolean {
  return verdict === 'suspect' && reachability.missedProbes > 0 && phase === 'pinging' && steps === 0
}

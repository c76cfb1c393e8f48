/** Answers `rollcall why` from the history and the trail. It keeps no state about the asker, and sets no timer. */
import type { HidingOption } from '../../view/view.ts'
import type { Absence } from '../../../protocol/detection/absences.ts'
import { AMPLIFICATION } from '../../../protocol/types.ts'
import type { Layer, LayerContext, LayerDefinition, Origin } from '../../../protocol/layer.ts'
import type { Removal } from '../../../protocol/members/roster.ts'
import type { PeerEvent } from '../../../protocol/outbox.ts'
import { TokenBucket } from '../../../protocol/tools/bucket.ts'
import { type Address, addressText, type Claim, type Instant, type Life, sameAddress } from '../../../protocol/types.ts'
import { parseKeyReport } from '../../../wire/key-report.ts'
import { HISTORY, type HistoryLayer, type IncidentRecord } from '../layer.ts'
import { kindOf } from '../log.ts'
import { EvidenceClock } from './clock.ts'
import {
  type Evidence,
  EVIDENCE_BODIES,
  type EvidenceMessage,
  type EvidenceReply,
  type EvidenceRequest,
  HIDDEN,
  HORIZON,
  hostOf,
  INDIRECT,
  LOSSY,
  MOST_ACCUSERS,
} from './codec.ts'
import { Conditions } from './conditions.ts'
import { Trail } from './trail.ts'

/** To all askers together. Each reply reads the whole history. */
export const REPLIES_PER_SECOND = 50

/** A member may hide most of a large cluster on purpose, and every command would have to page through them. */
const MOST_HIDDEN_NAMED = 8

/** The view now hides that peer by that option, or no longer hides it. */
export interface EvidenceCommand {
  readonly name: string
  readonly option: HidingOption | undefined
}

export class EvidenceLayer implements Layer<EvidenceCommand, EvidenceMessage> {
  readonly tasks: Layer['tasks'] = []
  readonly #context: LayerContext
  readonly #history: HistoryLayer
  readonly #trail: Trail
  readonly #conditions = new Conditions()
  /** Key: name. Bound: the members. */
  readonly #hidden = new Map<string, { readonly option: HidingOption; readonly since: Instant }>()
  readonly #replies: TokenBucket
  readonly #clock: EvidenceClock
  readonly #startedAt: Instant

  constructor(context: LayerContext, now: Instant) {
    this.#context = context
    this.#clock = new EvidenceClock(now)
    this.#startedAt = now
    this.#history = context.layer(HISTORY)
    this.#trail = new Trail(this.#history.log)
    this.#replies = new TokenBucket(REPLIES_PER_SECOND, REPLIES_PER_SECOND, now)
  }

  command({ name, option }: EvidenceCommand, now: Instant): void {
    if (option === undefined) this.#hidden.delete(name)
    else if (this.#hidden.get(name)?.option !== option) this.#hidden.set(name, { option, since: now })
  }

  beforeRemoval({ claim }: Removal, now: Instant): void {
    this.#trail.onRemoval(claim, this.#keysDiffer(claim), now)
  }

  onPeer(event: PeerEvent, now: Instant): void {
    if (event.type !== 'suspect') return this.#trail.onPeer(event, now)
    const { claim, accuser } = event
    const wasRefused = this.#context.members.get(claim.name)?.suspicion?.wasRefused === true
    this.#trail.onSuspect(claim.name, { accuser, wasRefused, keysDiffer: this.#keysDiffer(claim) })
  }

  onHandshake(sender: Life, from: Address, now: Instant): void {
    const held = this.#context.members.get(sender.name)
    const holder = held?.isListed === true ? held.claim : undefined
    if (holder !== undefined && (holder.instance === sender.instance || sameAddress(holder.address, from))) return
    this.#trail.onHandshake(sender, from, holder !== undefined, now)
  }

  onAbsence(absence: Absence, now: Instant): void {
    if (absence.kind !== 'stalled') return
    this.#clock.onStall(absence.forMs, now)
    if (absence.isSuspend) this.#conditions.onSuspend(absence.forMs, now)
  }

  onWakeUp(_lateMs: number, now: Instant): void {
    this.#clock.onWakeUp(now)
    const { shortOfCpuSince } = this.#context.budget
    if (shortOfCpuSince !== undefined) this.#conditions.onShortage(shortOfCpuSince, now)
  }

  receive(message: EvidenceMessage, origin: Origin, now: Instant): void {
    const { memberRules, counters } = this.#context
    if (message.kind !== 'evidence-request') counters.ignored.unexpected++
    else if (!memberRules.isOwn(message.targetInstance)) counters.ignored.misdirected++
    else if (this.#replies.take(now)) this.#reply(message, origin, now)
    else counters.ignored.busy++
  }

  /** The source address is not validated, so the reply is no larger than the request. */
  #reply(message: EvidenceRequest, { from, replyBytes }: Origin, now: Instant): void {
    const { writer } = this.#context
    const states = [...this.#brokenLinks(message), ...this.#ownLoss(), ...this.#hiddenPeers(message)]
    const rest = [...states, ...this.#select(message, now)].slice(message.offset)
    const page = (count: number): EvidenceReply => ({
      kind: 'evidence-reply',
      sequence: message.sequence,
      nowMs: this.#clock.read(now),
      hasMore: count < rest.length,
      items: rest.slice(0, count),
    })
    const fits = (count: number): boolean => writer.fits(page(count), replyBytes / AMPLIFICATION)
    let count = 0
    while (count < rest.length && fits(count + 1)) count++
    if (fits(count)) writer.bare(from, page(count))
  }

  /** Older commands take an item with an instance for a removal, and match its address with refusals, so these have neither. */
  #brokenLinks(request: EvidenceRequest): readonly Evidence[] {
    return this.#context.members.peers
      .flatMap(({ name, claim, reachability: { indirectSince } }) =>
        indirectSince !== undefined && selects(request, { name, address: addressText(claim.address) })
          ? { atMs: this.#clock.read(indirectSince), name, cause: INDIRECT, accusers: [] }
          : [],
      )
      .sort((one, other) => (one.name < other.name ? -1 : 1))
  }

  #ownLoss(): readonly Evidence[] {
    const { loss, memberRules } = this.#context
    if (loss.episode === undefined) return []
    const { since, share } = loss.episode
    const { name } = memberRules.self
    return [{ atMs: this.#clock.read(since), name, cause: LOSSY, accusers: [], count: Math.round(100 * share) }]
  }

  #hiddenPeers(request: EvidenceRequest): readonly Evidence[] {
    const count = this.#hidden.size
    return this.#hidden
      .entries()
      .filter(([name]) => selects(request, { name }))
      .take(MOST_HIDDEN_NAMED)
      .map(([name, { option, since }]) => ({
        atMs: this.#clock.read(since),
        name,
        cause: HIDDEN[option],
        accusers: [],
        count,
      }))
      .toArray()
  }

  /**
   * What concerns the subject, newest first. This member's own incidents and all refuted suspicions are added, because they
   * show whose testimony can be trusted.
   */
  #select(request: EvidenceRequest, now: Instant): readonly Evidence[] {
    const incidents = this.#history.log.records().map((record) => this.#evidenceOf(record))
    const conditions = this.#conditions.evidence(this.#context.memberRules.self.name)
    const all = [...incidents, ...conditions, ...this.#trail.obstacles, this.#horizon]
    const isSubject = (item: Evidence): boolean => selects(request, item)
    const addresses = new Set(all.filter(isSubject).map(({ address }) => address))
    const isRelevant = (item: Evidence): boolean =>
      item.address === undefined || isSubject(item) || (item.instance === undefined && addresses.has(item.address))
    return [...all.filter(isRelevant), ...this.#trail.refuted(now)]
      .map((item) => ({ ...item, atMs: this.#clock.read(item.atMs) }))
      .sort((one, other) => other.atMs - one.atMs)
  }

  /** Since when every failure is on record. */
  get #horizon(): Evidence {
    const atMs = this.#history.log.lastEvictedFailure?.at ?? this.#startedAt
    return { atMs, name: this.#context.memberRules.self.name, cause: HORIZON, accusers: [] }
  }

  #keysDiffer(peer: Claim): boolean {
    const { self } = this.#context.memberRules
    return refuses(self, peer) || refuses(peer, self)
  }

  #evidenceOf(record: IncidentRecord): Evidence {
    const { incident, at, until = at, peer } = record
    const { name, cause, accusers = [], forMs, cpuMs, count } = incident
    const item = {
      atMs: Math.round(until),
      name,
      cause,
      accusers: accusers.slice(0, MOST_ACCUSERS),
      forMs,
      cpuMs,
      count,
    }
    if (peer === undefined) return kindOf(cause) === 'refusals' ? { ...item, address: name } : item
    return { ...item, instance: peer.instance, address: peer.address, returned: this.#trail.returnOf(record) }
  }
}

function selects({ name, host }: EvidenceRequest, item: Pick<Evidence, 'name' | 'address'>): boolean {
  if (name === '' && host === '') return true
  return item.name === name || (item.address !== undefined && hostOf(item.address) === host)
}

function refuses(receiver: Claim, sender: Claim): boolean {
  const [held, used] = [parseKeyReport(receiver.keyReport), parseKeyReport(sender.keyReport)]
  if (held === undefined || used === undefined) return false
  if (used.sealing === 'accept') return held.sealing === 'require'
  return !held.fingerprints.some((key) => key === used.fingerprints[0])
}

export const EVIDENCE: LayerDefinition<EvidenceLayer> = {
  name: 'evidence',
  bodies: EVIDENCE_BODIES,
  create: (context, now) => new EvidenceLayer(context, now),
}

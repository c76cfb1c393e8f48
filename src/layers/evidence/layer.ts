/** Answers `rollcall why` from the history and the trail. It keeps no state about the asker, and sets no timer. */
import { AMPLIFICATION } from '../../protocol/incoming.ts'
import type { Layer, LayerContext, LayerDefinition, Origin } from '../../protocol/layer.ts'
import type { Removal } from '../../protocol/members/roster.ts'
import type { PeerEvent } from '../../protocol/outbox.ts'
import { TokenBucket } from '../../protocol/tools/bucket.ts'
import { type Address, addressText, type Instant, type Life } from '../../protocol/types.ts'
import { FEATURES } from '../features.ts'
import { HISTORY, type HistoryLayer, type IncidentRecord } from '../history/layer.ts'
import { kindOf } from '../history/log.ts'
import {
  type Evidence,
  EVIDENCE_BODIES,
  type EvidenceMessage,
  type EvidenceReply,
  type EvidenceRequest,
  hostOf,
  MOST_ACCUSERS,
} from './codec.ts'
import { Trail } from './trail.ts'

/** To all askers together. Each reply reads the whole history. */
export const REPLIES_PER_SECOND = 50

export class EvidenceLayer implements Layer<never, EvidenceMessage> {
  readonly tasks: Layer['tasks'] = []
  readonly #context: LayerContext
  readonly #history: HistoryLayer
  readonly #trail = new Trail()
  readonly #replies: TokenBucket

  constructor(context: LayerContext, now: Instant) {
    this.#context = context
    this.#history = context.layer(HISTORY)
    this.#replies = new TokenBucket(REPLIES_PER_SECOND, REPLIES_PER_SECOND, now)
  }

  command(): void {}

  beforeRemoval({ claim }: Removal, now: Instant): void {
    this.#trail.onRemoval(claim, now)
  }

  onPeer(event: PeerEvent, now: Instant): void {
    if (event.type !== 'suspect') return this.#trail.onPeer(event, now)
    const { name } = event.claim
    this.#trail.onSuspect(name, event.accuser, this.#context.members.get(name)?.suspicion?.wasRefused === true)
  }

  onHandshake(sender: Life, from: Address, now: Instant): void {
    if (this.#context.members.get(sender.name)?.isListed !== true) this.#trail.onHandshake(sender, from, now)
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
    const rest = this.#select(message, now).slice(message.offset)
    const page = (count: number): EvidenceReply => ({
      kind: 'evidence-reply',
      sequence: message.sequence,
      nowMs: Math.round(now),
      hasMore: count < rest.length,
      items: rest.slice(0, count),
    })
    const fits = (count: number): boolean => writer.fits(page(count), replyBytes / AMPLIFICATION)
    let count = 0
    while (count < rest.length && fits(count + 1)) count++
    if (fits(count)) writer.bare(from, page(count))
  }

  /**
   * What concerns the subject, newest first. This member's own incidents and all refuted suspicions are added, because they
   * show whose testimony can be trusted.
   */
  #select({ name, host }: EvidenceRequest, now: Instant): readonly Evidence[] {
    const incidents = this.#history.log.records().map((record) => this.#evidenceOf(record))
    const all = [...incidents, ...this.#trail.handshakes]
    const isSubject = (item: Evidence): boolean =>
      (name === '' && host === '') ||
      item.name === name ||
      (item.address !== undefined && hostOf(item.address) === host)
    const addresses = new Set(all.filter(isSubject).map(({ address }) => address))
    const isRelevant = (item: Evidence): boolean =>
      item.address === undefined || isSubject(item) || (item.instance === undefined && addresses.has(item.address))
    return [...all.filter(isRelevant), ...this.#trail.refuted(now)].sort((one, other) => other.atMs - one.atMs)
  }

  #evidenceOf({ incident, at, until = at, peer }: IncidentRecord): Evidence {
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
    const { instance, address } = peer
    return { ...item, instance, address: addressText(address), returned: this.#trail.returnOf(instance, at) }
  }
}

export const EVIDENCE: LayerDefinition<EvidenceLayer> = {
  name: 'evidence',
  bodies: EVIDENCE_BODIES,
  featureBit: FEATURES.evidence,
  create: (context, now) => new EvidenceLayer(context, now),
}

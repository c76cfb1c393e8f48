/** The packets of a probe: pings, connected pings, and ping-reqs to the helpers that it chooses. relays.ts is the helper's end. */
import type { Counters } from '../counters.ts'
import { hasRefused, type Suspicions } from '../members/suspicion.ts'
import type { Entry, MemberTable } from '../members/table.ts'
import type { Budget } from '../overload/budget.ts'
import { accusedOf, type PacketWriter } from '../packet-writer.ts'
import type { Settings } from '../settings/settings.ts'
import { type Random, sample } from '../tools/random.ts'
import type { Claim, Instant, Message } from '../types.ts'
import type { Probe, Prober, Step } from './prober.ts'
import type { ReplyTimes } from './reply-times.ts'
import { retryOf } from './sequences.ts'

export interface ProbeSenderParts {
  readonly settings: Settings
  readonly members: MemberTable
  readonly suspicions: Suspicions
  readonly writer: PacketWriter
  readonly counters: Counters
  readonly helperRandom: Random
  readonly budget: Budget
  readonly replyTimes: ReplyTimes
}

export class ProbeSender {
  readonly #parts: ProbeSenderParts
  readonly #prober: Prober
  /** The helper that last reached a peer without a direct path. Key: that peer's name. Bound: the members. */
  readonly #reachedVia = new Map<string, string>()

  constructor(parts: ProbeSenderParts, prober: Prober) {
    this.#parts = parts
    this.#prober = prober
  }

  /** Sends the first packets of a probe. */
  start(probe: Probe, now: Instant): void {
    const { subject, connectsAtOnce } = probe.policy
    if (subject === 'tombstone') return this.#pingTombstone(probe, now)
    this.ping(probe, now)
    const entry = this.#entryOf(probe)
    const expectsRefusal = hasRefused(entry) || entry?.verdict === 'gone'
    if (connectsAtOnce === 'yes' || (connectsAtOnce === 'if-refused' && expectsRefusal)) this.connectedPing(probe, now)
  }

  /** Sends the packets of a step that is due. */
  perform({ kind, probe }: Step, now: Instant): void {
    switch (kind) {
      case 'ping':
        return this.ping(probe, now)
      case 'connected-ping':
        return this.connectedPing(probe, now)
      case 'escalate':
        if (!probe.hasTriedPort) this.connectedPing(probe, now)
        return this.pingIndirectly(probe, now)
      default:
        kind satisfies never
    }
  }

  /** It carries any accusation against the target, because only a refutation ends the suspicions of others (S4). */
  ping(probe: Probe, now: Instant): void {
    this.#prober.onSent(probe, 'ping', now)
    this.#parts.writer.withGossip(probe.target.address, this.#pingOf(probe, now), now, this.#entryOf(probe))
  }

  connectedPing(probe: Probe, now: Instant): void {
    const { settings, writer, budget } = this.#parts
    const isAllowed = settings.rules.refusals && (probe.isRequested || budget.take('retry', now))
    this.#prober.onSent(probe, isAllowed ? 'connected-ping' : 'connected-ping-skipped', now)
    if (!isAllowed) return
    writer.sendConnected(
      probe.target.address,
      this.#pingOf(probe, now),
      probe.sequence,
      accusedOf(this.#entryOf(probe)),
    )
  }

  /** SWIM's indirect ping, beside a second direct one: under random loss, that is as good as a helper's (P3). */
  pingIndirectly(probe: Probe, now: Instant): void {
    const { settings, members, suspicions, writer, counters, budget, replyTimes } = this.#parts
    const { name: target, instance: targetInstance, address } = probe.target
    const isSuspect = members.get(target)?.verdict === 'suspect'
    // Its witnesses together could overwhelm a suspect that is only slow.
    const isSpared = isSuspect && replyTimes.suspectMayBeBehind
    if (!isSpared || probe.pingedAt < now) this.ping(probe, now)
    // Its first accuser has used all helpers, and each witness adds other paths.
    const isOneEnough = isSpared || (isSuspect && suspicions.areMany)
    const helpers = this.#chooseHelpers(target, Math.min(isOneEnough ? 1 : Infinity, settings.indirectProbes))
    if (helpers.length > 0) counters.indirectProbes++
    const request: Message = { kind: 'ping-req', sequence: probe.sequence, target, targetInstance, address }
    for (const helper of helpers) {
      // One helper is needed to tell a broken link from a failure.
      if (!budget.take('retry', now) && probe.helpers > 0) break
      this.#prober.onSent(probe, 'ping-req', now)
      writer.withGossip((helper.shown as Claim).address, request, now)
    }
  }

  /** That helper reaches the target, and is among those for its next indirect ping. */
  rememberHelper(target: string, helper: string): void {
    const [oldest] = this.#reachedVia.keys()
    if (oldest !== undefined && this.#reachedVia.size >= this.#parts.members.size) this.#reachedVia.delete(oldest)
    this.#reachedVia.set(target, helper)
  }

  hasHelper(target: string): boolean {
    return this.#reachedVia.has(target)
  }

  forgetHelper(target: string): void {
    this.#reachedVia.delete(target)
  }

  #chooseHelpers(target: string, count: number): readonly Entry[] {
    const { members, helperRandom } = this.#parts
    // The remembered helper may have had this member's own name.
    const mayHelp = ({ name, verdict }: Entry): boolean =>
      name !== target && name !== members.self && verdict === 'alive'
    const helpers = [...sample(helperRandom, members.peers, count, mayHelp)]
    // If only a few reach the target, random choices would find them now and then, and suspect it in between.
    const known = members.get(this.#reachedVia.get(target) ?? '')
    if (known !== undefined && mayHelp(known) && helpers.length > 0 && !helpers.includes(known)) helpers[0] = known
    return helpers
  }

  /** Each of the two may hold the other as failed. With both claims, the target can refute, and list this member again. */
  #pingTombstone(probe: Probe, now: Instant): void {
    const { members, writer } = this.#parts
    const entries = [members.self, probe.target.name].flatMap((name) => members.get(name) ?? [])
    writer.entries(probe.target.address, this.#pingOf(probe, now), entries, 1)
  }

  #pingOf({ sequence, target, startedAt }: Probe, now: Instant): Message {
    return {
      kind: 'ping',
      sequence: now === startedAt ? sequence : retryOf(sequence),
      target: target.name,
      targetInstance: target.instance,
      digest: this.#parts.members.digest(now),
    }
  }

  /** Under a rival's name, the table holds this member itself. */
  #entryOf({ policy, target }: Probe): Entry | undefined {
    return policy.subject === 'rival' ? undefined : this.#parts.members.get(target.name)
  }
}

/**
 * The relay's part in a detour (routes.ts). A datagram names its target, so the relay passes on the same bytes,
 * encrypted or not.
 */
import type { LayerContext } from '../../../protocol/layer.ts'
import type { Entry } from '../../../protocol/members/table.ts'
import { lingerMs } from '../../../protocol/settings/formulas.ts'
import { TokenBucket } from '../../../protocol/tools/bucket.ts'
import {
  type Address,
  type Claim,
  type Instance,
  type Instant,
  later,
  type MessageKind,
  type Packet,
  sameAddress,
} from '../../../protocol/types.ts'

/** For each kind of message, so that bulk data cannot crowd out a lease. */
const DATAGRAMS_PER_SECOND = 3000
const BURST = 256

/**
 * Node reads 32 datagrams per loop iteration, so a slow event loop reads far fewer than that rate. After a wake-up that
 * is late by this share of the probe timeout, the relay drops most stream datagrams for a moment, and their senders back off.
 */
const LATE_SHARE = 0.2
const SHEDDING_MS = 50
const DATAGRAMS_WHILE_SHEDDING = 8

type Context = Pick<LayerContext, 'members' | 'memberRules' | 'settings'>

export class Forwarder {
  readonly #context: Context
  /** Bound: the kinds. */
  readonly #tokens = new Map<MessageKind, TokenBucket>()
  /** Built on demand, since most members never need it. Bound: the members, listed or left. */
  #byInstance: Map<Instance, Entry> | undefined
  /** When a member that has left last used this relay. Key: its `left` claim. */
  readonly #leaverHeardAt = new WeakMap<Claim, Instant>()
  #forwarded = 0
  #shedding = { until: -Infinity, allowance: 0 }

  constructor(context: Context) {
    this.#context = context
  }

  get forwarded(): number {
    return this.#forwarded
  }

  carry(kinds: readonly MessageKind[], now: Instant): void {
    for (const kind of kinds) this.#tokens.set(kind, new TokenBucket(DATAGRAMS_PER_SECOND, BURST, now))
  }

  onWakeUp(lateMs: number, now: Instant): void {
    if (lateMs <= LATE_SHARE * this.#context.settings.probeTimeoutMs) return
    this.#shedding = { until: later(now, SHEDDING_MS), allowance: DATAGRAMS_WHILE_SHEDDING }
  }

  onPeer(): void {
    this.#byInstance = undefined
  }

  /**
   * The target's address, if the datagram is to be passed on. It must come from its sender's own validated address,
   * so it is never relayed twice.
   */
  nextHop({ sender, message, updates, isLate }: Packet, from: Address, now: Instant): Address | undefined {
    const { members, memberRules } = this.#context
    const target = 'targetInstance' in message ? message.targetInstance : undefined
    if (target === undefined || memberRules.isOwn(target) || updates.length > 0 || isLate === true) return undefined
    const source = members.get(sender.name)
    if (source?.shown?.instance !== sender.instance || !sameAddress(source.shown.address, from)) return undefined
    if (!isEndpoint(source) || target === sender.instance) return undefined
    if (source.claim.state === 'left') this.#leaverHeardAt.set(source.claim, now)
    const to = this.#addressOf(target, now)
    if (to === undefined || sameAddress(to, memberRules.self.address)) return undefined
    if (message.kind === 'stream' && now < this.#shedding.until && this.#shedding.allowance-- <= 0) return undefined
    if (this.#tokens.get(message.kind)?.take(now) !== true) return undefined
    this.#forwarded++
    return to
  }

  #addressOf(instance: Instance, now: Instant): Address | undefined {
    const { members } = this.#context
    this.#byInstance ??= new Map(
      [...members.left.values(), ...members.peers].flatMap((entry) =>
        entry.shown !== undefined && isEndpoint(entry) ? [[entry.shown.instance, entry]] : [],
      ),
    )
    const entry = this.#byInstance.get(instance)
    if (entry?.shown?.instance !== instance) return undefined
    return entry.isListed || this.#isLingering(entry, now) ? entry.shown.address : undefined
  }

  /** A member that has announced its leave needs the acknowledgements of its last messages, until it falls silent. */
  #isLingering({ claim, heldSince }: Entry, now: Instant): boolean {
    const heardAt = this.#leaverHeardAt.get(claim) ?? heldSince
    return claim.state === 'left' && now - heardAt < lingerMs(this.#context)
  }
}

/** A member that has announced its leave may still be delivering its last messages. */
function isEndpoint({ shown, verdict, claim }: Entry): boolean {
  return shown !== undefined && (verdict !== 'gone' || claim.state === 'left')
}

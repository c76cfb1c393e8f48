/** The protocol's half of `broadcast` and `askAll`. Replies are direct messages. */
import type { Absence } from '../../../protocol/detection/absences.ts'
import type { Backpressure, Layer, LayerContext, LayerDefinition, Origin } from '../../../protocol/layer.ts'
import type { Entry } from '../../../protocol/members/table.ts'
import type { PeerEvent } from '../../../protocol/outbox.ts'
import type { Task } from '../../../protocol/schedule.ts'
import type { Address, Claim, Instant, Life } from '../../../protocol/types.ts'
import type { MessageOf } from '../../../wire/body.ts'
import { DIRECT } from '../direct/layer.ts'
import { UnlistedDatagrams, UnlistedSenders } from '../../shared/streams/unlisted.ts'
import { Broadcasts } from './broadcasts.ts'
import { BROADCAST_BODIES, type BroadcastMessage } from './codec.ts'
import type { Author, BroadcastCommand, BroadcastEvent } from './commands.ts'
import { costOf } from './kept.ts'
import { Losses } from './losses.ts'
import type { BroadcastParts } from './parts.ts'
import { Speakers } from './speakers.ts'
import { type BroadcastStats, NO_BROADCAST_STATS } from './stats.ts'

export const BROADCAST: LayerDefinition<Layer<BroadcastCommand, BroadcastMessage>> = {
  name: 'broadcast',
  bodies: BROADCAST_BODIES,
  initialStats: NO_BROADCAST_STATS,
  payloadOf: (event: BroadcastEvent) => ('data' in event ? event.data : undefined),
  heldBytesOf: (command: BroadcastCommand) => (command.type === 'broadcast' ? costOf(command) : undefined),
  create: (context, now) => new BroadcastLayer(context, now),
}

class BroadcastLayer implements Layer<BroadcastCommand, BroadcastMessage> {
  readonly tasks: readonly Task[]
  readonly #protocol: Broadcasts
  readonly #parts: BroadcastParts
  readonly #losses: Losses
  readonly #unlisted = new UnlistedDatagrams<MessageOf<'broadcast'>>()
  readonly #senders: UnlistedSenders
  /** Broadcasts have no flow control, so they are dropped and counted while the service is too far behind. */
  #isShedding = false
  #shed = 0

  constructor(context: LayerContext<BroadcastEvent>, now: Instant) {
    const emit = (event: BroadcastEvent): void => {
      if (this.#isShedding && event.type === 'message') this.#shed++
      else if (!this.#isShedding || event.type !== 'flood') context.emit(event)
    }
    const parts = (this.#parts = { ...context, emit, speakers: new Speakers({ ...context, emit }) })
    context.layer(DIRECT).repliesToAll = {
      onReply: (number, from, data) => this.#onReply(number, from, data),
      onRepliesEnded: (name) => emit({ type: 'replies-ended', name }),
    }
    this.#losses = new Losses(emit)
    this.#protocol = new Broadcasts(parts, this.#losses, now)
    this.#senders = new UnlistedSenders(parts, (claim, at) => {
      this.#protocol.onNeverListed(claim, at)
      this.#takeHeld(claim, at)
    })
    this.tasks = [this.#protocol, this.#senders]
  }

  get hasUnsent(): boolean {
    return this.#protocol.hasUnsent
  }

  extendsLeave(patienceMs: number): boolean {
    return this.#protocol.extendsLeave(patienceMs)
  }

  get stats(): BroadcastStats {
    return this.#protocol.stats
  }

  command(command: BroadcastCommand, now: Instant): void {
    switch (command.type) {
      case 'broadcast':
      case 'ask-all':
        return this.#protocol.say(command.id, command.data, command.type === 'ask-all', now)
      case 'remind':
        return this.#protocol.own.remind(
          command.id,
          command.names.flatMap((name) => this.#peer(name) ?? []),
          now,
        )
      case 'cancel':
        return this.#protocol.own.cancel(command.id)
      default:
        command satisfies never
    }
  }

  receive(message: BroadcastMessage, origin: Origin, now: Instant): void {
    const { sender, from, home, replyBytes } = origin
    // Anti-entropy stays within the amplification limit, so observers may use it although they are no members.
    if (message.kind === 'heard')
      return this.#protocol.compared(message, { ...sender, from, bytes: replyBytes, home }, now)
    if (home !== undefined) return this.#take(message, sender, home, now)
    this.#parts.counters.ignored.stranger++
    this.#unlisted.add(sender.instance, message, now)
    this.#senders.add(origin, now)
  }

  onPeer(event: PeerEvent, now: Instant): void {
    this.#protocol.onPeer(event, now)
    this.#senders.onPeer(event)
    if (event.type !== 'join') return
    this.#unlisted.expire(now)
    this.#takeHeld(event.claim, now)
  }

  onWakeUp(lateMs: number, now: Instant): void {
    this.#protocol.stalled(lateMs, now)
  }

  onAbsence(absence: Absence, now: Instant): void {
    this.#protocol.onAbsence(absence, now)
  }

  onBackpressure({ isShedding }: Backpressure): void {
    this.#isShedding = isShedding
    this.#reportShed()
  }

  onLeave(now: Instant): void {
    this.#protocol.onLeave(now)
  }

  onDepart(): void {
    this.#protocol.onDepart()
  }

  onEnd(now: Instant): void {
    this.#protocol.onEnd(now)
    this.#reportShed()
  }

  #reportShed(): void {
    this.#losses.add('unhandled', this.#shed)
    this.#shed = 0
  }

  #onReply(number: number, from: Author, data: Uint8Array): void {
    const id = this.#protocol.own.idOf(number)
    if (id !== undefined) this.#parts.emit({ type: 'reply', id, from, data })
  }

  /** No pull follows, because the sender's address may never have been validated. */
  #takeHeld(claim: Claim, now: Instant): void {
    for (const { datagram: message, at } of this.#unlisted.take(claim.instance)) {
      const items = message.items.map((item) => ({ ...item, ageMs: item.ageMs + now - at }))
      this.#take({ ...message, items, hasMore: false }, claim, claim.address, now)
    }
  }

  #take(message: MessageOf<'broadcast'>, sender: Life, home: Address, now: Instant): void {
    if (this.#parts.memberRules.isOwn(message.targetInstance)) this.#protocol.take(message, sender, home, now)
    else this.#parts.counters.ignored.misdirected++
  }

  #peer(name: string): Entry | undefined {
    const entry = this.#parts.members.get(name)
    return entry?.shown !== undefined && entry.isListed ? entry : undefined
  }
}

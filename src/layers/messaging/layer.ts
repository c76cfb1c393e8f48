/** Joins direct messages, the datagrams for 0.2 peers and broadcasts, which share replies and a rate limit. */
import type { Absence } from '../../protocol/detection/absences.ts'
import type { Backpressure, Layer, LayerContext, LayerDefinition, Origin } from '../../protocol/layer.ts'
import type { PeerEvent } from '../../protocol/outbox.ts'
import type { Task } from '../../protocol/schedule.ts'
import type { Claim, Instant } from '../../protocol/types.ts'
import { BROADCAST_BODIES, type BroadcastMessage } from '../broadcast/codec.ts'
import { DIRECT_BODIES, type DirectMessage } from '../direct/legacy/codec.ts'
import type { MessagingCommand, MessagingEvent } from './commands.ts'
import { Shedder } from './shedder.ts'
import { Direct } from '../direct/legacy/direct.ts'
import { costOf } from '../broadcast/kept.ts'
import { BroadcastLayer } from '../broadcast/layer.ts'
import { type BroadcastStats, NO_BROADCAST_STATS } from '../broadcast/stats.ts'
import { Router } from '../direct/router.ts'
import { Speakers } from '../broadcast/speakers.ts'
import { StreamedMessages } from '../direct/streamed.ts'
import { STREAMS } from '../streams/layer.ts'

type MessagingMessage = DirectMessage | BroadcastMessage

export const MESSAGING: LayerDefinition<Layer<MessagingCommand, MessagingMessage>> = {
  name: 'messaging',
  bodies: { ...DIRECT_BODIES, ...BROADCAST_BODIES },
  initialStats: { broadcasts: NO_BROADCAST_STATS },
  payloadOf: (outer: MessagingEvent) => {
    const event = outer.type === 'broadcast' ? outer.event : outer
    return event.type === 'message' || event.type === 'reply' ? event.data : undefined
  },
  // Direct messages need no hold, since they go only to listed peers.
  heldBytesOf: (outer: MessagingCommand) =>
    outer.type === 'broadcast' && outer.command.type === 'broadcast' ? costOf(outer.command) : undefined,
  create: (context, now) => new MessagingLayer(context, now),
}

class MessagingLayer implements Layer<MessagingCommand, MessagingMessage> {
  readonly tasks: readonly Task[]
  readonly #context: LayerContext<MessagingEvent>
  readonly #broadcasts: BroadcastLayer
  readonly #direct: Direct
  readonly #streamed: StreamedMessages
  readonly #router: Router
  readonly #shedder = new Shedder()

  constructor(core: LayerContext<MessagingEvent>, now: Instant) {
    const emit = (event: MessagingEvent): void => {
      if (!this.#shedder.sheds(event)) core.emit(event)
    }
    const context = { ...core, emit }
    const parts = { ...context, speakers: new Speakers(context) }
    this.#context = context
    this.#broadcasts = new BroadcastLayer(
      {
        ...parts,
        emit: (event) => context.emit({ type: 'broadcast', event }),
        onRepeatedRequest: (asker, number, at) => this.#direct.answerAgain({ asker, number, toAll: true }, at),
      },
      now,
    )
    this.#direct = new Direct(parts)
    this.#streamed = new StreamedMessages(
      { ...context, onReplyToAll: (number, from, data) => this.#broadcasts.onReply(number, from, data) },
      now,
    )
    this.#router = new Router(context, this.#streamed, this.#direct)
    this.tasks = [...this.#broadcasts.tasks, this.#direct, this.#streamed, this.#streamed.awaited, this.#router]
  }

  get hasUnsent(): boolean {
    return this.#broadcasts.protocol.hasUnsent || this.#direct.hasUnsent || this.#streamed.awaited.isPending
  }

  get leaveBits(): number {
    return this.#streamed.owed.leaveBit
  }

  get stats(): { readonly broadcasts: BroadcastStats } {
    return { broadcasts: this.#broadcasts.protocol.stats }
  }

  command(command: MessagingCommand, now: Instant): void {
    switch (command.type) {
      case 'send':
      case 'ask':
      case 'reply':
        return this.#router.route(command, now)
      case 'broadcast':
        return this.#broadcasts.command(command.command, now)
      case 'cancel':
        this.#direct.giveUp(command.id)
        return this.#streamed.cancel(command.id, now)
      case 'queued':
        return this.#streamed.notifyQueued(command.name, command.number)
      case 'local':
        return this.#context.emit(command)
      case 'drained':
        return this.#context.emit({
          type: 'drained',
          stalls: this.#context.layer(STREAMS).stalls,
          progress: command.ids.map((id) => ({ id, ...this.#streamed.progressOf(id) })),
        })
      default:
        command satisfies never
    }
  }

  receive(message: MessagingMessage, origin: Origin, now: Instant): void {
    const { counters, memberRules } = this.#context
    if (message.kind === 'heard' || message.kind === 'broadcast') return this.#broadcasts.receive(message, origin, now)
    const { sender, home } = origin
    if (home === undefined) counters.ignored.stranger++
    // A message for another instance is a replay.
    else if (!memberRules.isOwn(message.targetInstance)) counters.ignored.misdirected++
    else if (message.kind === 'message') this.#direct.take(message, sender, now)
    else if (message.toAll)
      this.#broadcasts.onReply(message.number, { name: sender.name, instance: sender.instance }, message.data)
    else this.#direct.answered(message, sender)
  }

  onWakeUp(lateMs: number, now: Instant): void {
    this.#broadcasts.protocol.stalled(lateMs, now)
    this.#streamed.awaited.onWakeUp(lateMs)
  }

  onAbsence(absence: Absence, now: Instant): void {
    this.#broadcasts.protocol.onAbsence(absence, now)
  }

  onBackpressure({ isShedding }: Backpressure): void {
    this.#shedder.isActive = isShedding
    this.#reportShed()
  }

  onPeer(event: PeerEvent, now: Instant): void {
    this.#broadcasts.onPeer(event, now)
    if (event.type === 'leave') this.#streamed.backlogs.onLeave(event.claim.name)
  }

  afterJoin(peer: Claim, now: Instant): void {
    this.#router.afterJoin(peer.name, now)
  }

  onLeave(now: Instant, repliesUntil: Instant): void {
    this.#broadcasts.protocol.onLeave(now)
    this.#streamed.awaited.onLeave(now, repliesUntil)
  }

  onDepart(now: Instant): void {
    this.#broadcasts.protocol.onDepart()
    this.#streamed.owed.onDepart(now)
  }

  onEnd(now: Instant): void {
    this.#broadcasts.protocol.onEnd(now)
    this.#direct.onEnd(now)
    this.#streamed.onEnd(now)
    this.#reportShed()
  }

  #reportShed(): void {
    const { broadcasts, direct } = this.#shedder.take()
    this.#broadcasts.onShed(broadcasts)
    if (direct !== undefined) this.#context.emit({ type: 'overrun', ...direct })
  }
}

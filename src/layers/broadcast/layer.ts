/** The protocol's half of `broadcast` and `askAll`. Replies are direct messages. */
import type { Origin } from '../../protocol/layer.ts'
import type { Entry } from '../../protocol/members/table.ts'
import type { PeerEvent } from '../../protocol/outbox.ts'
import type { Address, Instant, Life } from '../../protocol/types.ts'
import type { MessageOf } from '../../wire/body.ts'
import { UnlistedDatagrams } from '../streams/unlisted.ts'
import { Broadcasts } from './broadcasts.ts'
import type { Author, BroadcastCommand } from './commands.ts'
import { Losses } from './losses.ts'
import type { BroadcastParts } from './parts.ts'

export interface BroadcastLayerParts extends BroadcastParts {
  /** The author has retransmitted a request, so the reply may have been lost. */
  readonly onRepeatedRequest: (asker: Author, number: number, now: Instant) => void
}

export class BroadcastLayer {
  readonly protocol: Broadcasts
  readonly #parts: BroadcastLayerParts
  readonly #losses: Losses
  readonly #unlisted = new UnlistedDatagrams<MessageOf<'broadcast'>>()

  constructor(parts: BroadcastLayerParts, now: Instant) {
    this.#parts = parts
    this.#losses = new Losses(parts.emit)
    this.protocol = new Broadcasts(parts, this.#losses, now)
  }

  command(command: BroadcastCommand, now: Instant): void {
    switch (command.type) {
      case 'broadcast':
      case 'ask-all':
        return this.protocol.say(command.id, command.data, command.type === 'ask-all', now)
      case 'remind':
        return this.protocol.own.remind(
          command.id,
          command.names.flatMap((name) => this.#peer(name) ?? []),
          now,
        )
      case 'cancel':
        return this.protocol.own.cancel(command.id)
      default:
        command satisfies never
    }
  }

  receive(message: MessageOf<'heard' | 'broadcast'>, { sender, from, home, replyBytes }: Origin, now: Instant): void {
    // Anti-entropy stays within the amplification limit, so observers may use it although they are no members.
    if (message.kind === 'heard')
      return this.protocol.compared(message, { ...sender, from, bytes: replyBytes, home }, now)
    if (home !== undefined) return this.#take(message, sender, home, now)
    this.#parts.counters.ignored.stranger++
    this.#unlisted.add(sender.instance, message, now)
  }

  onPeer(event: PeerEvent, now: Instant): void {
    this.protocol.onPeer(event, now)
    if (event.type !== 'join') return
    const { claim } = event
    this.#unlisted.expire(now)
    for (const { datagram: message, at } of this.#unlisted.take(claim.instance)) {
      const items = message.items.map((item) => ({ ...item, ageMs: item.ageMs + now - at }))
      this.#take({ ...message, items }, claim, claim.address, now)
    }
  }

  /** So many were dropped on their way to a blocked service. */
  onShed(count: number): void {
    this.#losses.add('unhandled', count)
  }

  onReply(number: number, from: Author, data: Uint8Array): void {
    const id = this.protocol.own.idOf(number)
    if (id !== undefined) this.#parts.emit({ type: 'reply', id, from, data })
  }

  #take(message: MessageOf<'broadcast'>, sender: Life, home: Address, now: Instant): void {
    const { counters, memberRules, onRepeatedRequest } = this.#parts
    if (!memberRules.isOwn(message.targetInstance)) {
      counters.ignored.misdirected++
      return
    }
    for (const { name, instance, number, asks } of this.protocol.take(message, sender, home, now)) {
      if (asks && name === sender.name) onRepeatedRequest({ name, instance }, number, now)
    }
  }

  #peer(name: string): Entry | undefined {
    const entry = this.#parts.members.get(name)
    return entry?.shown !== undefined && entry.isListed ? entry : undefined
  }
}

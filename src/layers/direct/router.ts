import type { LayerContext } from '../../protocol/layer.ts'
import type { Entry } from '../../protocol/members/table.ts'
import type { Task } from '../../protocol/schedule.ts'
import { Deadlines } from '../../protocol/tools/deadlines.ts'
import { hasFeature, type Instant, later } from '../../protocol/types.ts'
import { FEATURES } from '../features.ts'
import { UNLISTED_MS } from '../streams/limits.ts'
import type { DirectEvent, Outbound } from './commands.ts'
import type { Direct } from './legacy/direct.ts'
import { frameCost } from './frames.ts'
import { MESSAGE_LIMIT } from '../payload/datagram.ts'
import { NO_REPLY, readsOnlyPlainData } from './payload.ts'
import type { StreamedMessages } from './streamed.ts'

/** Puts each outgoing message on a stream or, for a peer without streams, into a datagram of its own. */
export class Router implements Task {
  readonly #context: LayerContext<DirectEvent>
  readonly #streamed: StreamedMessages
  readonly #datagrams: Direct
  /** Replies to members that are not listed yet, by name. Bound: the client's byte accounting, as they are not released. */
  readonly #held = new Map<string, Outbound[]>()
  readonly #heldUntil = new Deadlines<string>()

  constructor(context: LayerContext<DirectEvent>, streamed: StreamedMessages, datagrams: Direct) {
    this.#context = context
    this.#streamed = streamed
    this.#datagrams = datagrams
  }

  route(message: Outbound, now: Instant): void {
    const peer = this.#context.members.get(message.name)
    if (peer?.shown === undefined || !peer.isListed) {
      return message.type === 'reply' ? this.#hold(message, now) : this.#drop(message)
    }
    if (message.notPlain !== undefined && readsOnlyPlainData(peer.shown))
      return this.#refuse(message, message.notPlain, now)
    // A direct request is answered the way it came.
    const isDirectReply = message.type === 'reply' && !message.request.toAll
    if (isDirectReply ? message.streamed : hasFeature(peer.shown, FEATURES.streams)) this.#streamed.write(message, now)
    else this.#sendDatagram(peer, message, now)
  }

  afterJoin(name: string, now: Instant): void {
    for (const reply of this.#takeHeld(name)) this.route(reply, now)
  }

  earliest(): Instant | undefined {
    return this.#heldUntil.earliest()
  }

  duties(now: Instant): void {
    for (let name = this.#heldUntil.takeDue(now); name !== undefined; name = this.#heldUntil.takeDue(now)) {
      for (const reply of this.#takeHeld(name)) this.#drop(reply)
    }
  }

  #refuse(message: Outbound, notPlain: string, now: Instant): void {
    const { name } = message
    const call = message.type === 'ask' ? { id: message.id } : message.type
    this.#context.emit({ type: 'not-plain', name, notPlain, call })
    if (message.type !== 'reply') return this.#release(message)
    // The caller is told that no reply will come. That frame releases the rest.
    this.#context.emit({ type: 'released', name, bytes: message.data.length })
    this.route({ type: 'reply', name, request: message.request, streamed: message.streamed, data: NO_REPLY }, now)
  }

  #sendDatagram(peer: Entry, message: Outbound, now: Instant): void {
    const { name, data } = message
    const fits = data.length <= MESSAGE_LIMIT
    // The client has checked the size, so the peer was replaced by an older release in the meantime.
    if (!fits && message.type !== 'reply') return this.#drop(message)
    if (!fits) this.#context.emit({ type: 'oversize-reply', name, bytes: data.length })
    if (message.type === 'send') this.#datagrams.send(peer, data, now)
    else if (message.type === 'ask') this.#datagrams.ask(message.id, peer, data, now)
    else this.#datagrams.answer(message.request, fits ? data : NO_REPLY, now)
    this.#release(message)
  }

  #hold(reply: Outbound, now: Instant): void {
    const held = this.#held.get(reply.name) ?? []
    held.push(reply)
    this.#held.set(reply.name, held)
    this.#heldUntil.set(reply.name, later(now, UNLISTED_MS))
  }

  #takeHeld(name: string): readonly Outbound[] {
    const held = this.#held.get(name) ?? []
    this.#held.delete(name)
    this.#heldUntil.delete(name)
    return held
  }

  #drop(message: Outbound): void {
    this.#release(message)
    if (message.type === 'send') this.#context.emit({ type: 'lost', name: message.name, count: 1 })
  }

  #release(message: Outbound): void {
    this.#context.emit({ type: 'released', name: message.name, bytes: frameCost(message) })
  }
}

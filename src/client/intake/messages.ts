/** The `message` event, for what `send()`, `ask()` and broadcasts carry. It passes through the cluster's `readMessage`. */
import { messageOf } from '../../errors.ts'
import type { Decoded } from '../../layers/payload/format.ts'
import { decodeDirectPayload } from '../../layers/payload/message.ts'
import { Packer } from '../../layers/payload/packer.ts'
import { encodedDirect, NO_REPLY, type Read, type Reading, readingOf } from '../../layers/payload/values.ts'
import type { Warn } from '../warn.ts'
import { Emitter } from '../emitter.ts'
import { refuseExtra } from '../ignored-arguments.ts'
import type { HandlerContext } from '../isolate.ts'
import type { Member } from '../member.ts'
import type { Message, MessageHow, MessageNotice, Reply } from '../message.ts'
import type { Packed } from '../stream.ts'
import { footprintOf, MESSAGE_BYTES, PACKED_MESSAGE_BYTES } from './footprint.ts'
import type { Intake } from './intake.ts'
import type { Losses } from './losses.ts'
import type { Readers } from './readers.ts'
import { ReceivedMessage, type Request } from './received-message.ts'
import { STAGE, type Stage } from './work.ts'

type Decode = (bytes: Uint8Array) => Decoded<unknown>

/** All of a message but its data. */
export interface Envelope<M> {
  readonly from: Member<M>
  readonly how: MessageHow
  readonly stage: Stage
  readonly decode: Decode
  /** Only for a request to this member alone. */
  readonly request: Request | undefined
  /** Sends the encoded reply. Only for a request. */
  readonly send: ((data: Uint8Array) => void) | undefined
}

interface MessagesContext<M> {
  readonly intake: Intake<M>
  readonly readers: Readers<M>
  readonly losses: Losses
  readonly handlerContext: HandlerContext
  readonly readMessage: Read | undefined
  /** Counts received data that could not be read. */
  readonly refused: { messages: number }
  readonly warn: Warn
  /** Is told of each message once, whether or not the service listens. */
  readonly onMessage: (notice: MessageNotice<M>) => void
}

/** In the hold. No instance has this ID. */
const KEY = 'message'

const CONSUMER = 'a "message" handler'

export class Messages<M> {
  /** Its only event is `message`. */
  readonly handlers: Emitter
  readonly #context: MessagesContext<M>
  readonly #packer = new Packer()

  constructor(context: MessagesContext<M>) {
    const { handlerContext, intake } = context
    const onError: HandlerContext['onError'] = (error, values) => {
      // The caller first, because the error may end the process.
      ReceivedMessage.onThrown(values[0], error)
      if (ReceivedMessage.requestOf(values[0])?.isOwnAbort(error) !== true) handlerContext.onError(error, values)
    }
    this.#context = context
    this.handlers = new Emitter({ handedOver: () => handlerContext.handedOver(), onError }, () =>
      intake.hold.releaseSoon(),
    )
  }

  /** Whether the service has a use for messages. */
  get hasHandler(): boolean {
    const { readers } = this.#context
    return this.handlers.has('message') || (readers.size > 0 && readers.hasHadMessage)
  }

  /** Needs a turn of the inbox. */
  deliver(bytes: Uint8Array, envelope: Envelope<M>): void {
    const reply = envelope.send === undefined ? ignoreReply : this.#replyTo(envelope.from, envelope.send)
    const message = this.#open(bytes, envelope, reply)
    if (message === undefined) return
    if (envelope.how === 'broadcast') this.#accept(message, bytes, envelope)
    else this.#context.intake.throughGate(envelope.from.name, () => this.#accept(message, bytes, envelope))
  }

  /** Undefined if the peer could not send its reply. */
  readReply(bytes: Uint8Array, from: Member<M>): Reading | undefined {
    return bytes.length === 0 ? undefined : this.#read(bytes, from, 'a reply', decodeDirectPayload)
  }

  readonly #hasListener = (): boolean => this.handlers.has('message') || this.#context.readers.size > 0

  #accept(message: Message<M>, bytes: Uint8Array, envelope: Envelope<M>): void {
    const { intake, onMessage } = this.#context
    const notice = noticeOf(message)
    onMessage(notice)
    if (this.#hasListener() && !intake.hold.has(KEY)) return this.#emit(notice, bytes, envelope)
    if (!intake.hold.isLong) this.#hold(notice, footprintOf(message.data, bytes.length), envelope)
    else {
      const packed = this.#pack(this.#packer.store(bytes, Infinity), envelope, message.reply)
      this.#hold(packed, MESSAGE_BYTES + bytes.length, envelope)
    }
    intake.hold.deliverNext(KEY)
  }

  #hold(held: MessageNotice<M> | Packed<MessageNotice<M>>, bytes: number, envelope: Envelope<M>): void {
    const { intake, losses } = this.#context
    const { from, how, stage, request } = envelope
    intake.hold.add(KEY, {
      bytes,
      stage,
      isReady: this.#hasListener,
      deliver: () => {
        if (request?.isSkipped === true) return
        const notice = typeof held === 'function' ? held() : held
        if (notice !== undefined) this.#emit(notice, bytes, envelope)
      },
      drop: (isFull) => {
        // A broadcast goes to every member, including those that have no use for messages.
        if (how === 'broadcast') return
        losses.onUnhandled(from.name, isFull ? 'full' : this.#hasListener() ? 'closed' : 'no-handler')
        request?.fail('no-handler', 'add a "message" handler on that member, before its start()')
      },
    })
  }

  /** `bytes` is the encoded message, or the memory that it holds if that form was not kept. */
  #emit(notice: MessageNotice<M>, bytes: Uint8Array | number, envelope: Envelope<M>): void {
    const { intake, readers } = this.#context
    const { message } = notice
    const { how, stage, request } = envelope
    const calls = this.handlers.calls('message')
    ReceivedMessage.addRecipients(message, readers.size + calls.length)
    // Readers first: one that a handler opens now must not get the message as well.
    if (readers.size > 0) this.#push(notice, bytes, envelope)
    for (const call of calls) {
      // The member may end before it could finish. A synchronous handler goes on, since it may keep a cache fresh.
      if (stage === STAGE.late && how === 'broadcast' && call.isAsync) continue
      void intake.work.run({ consumer: CONSUMER, stage, request, hasCalledLeave: false }, () => call(message))
    }
  }

  #push(notice: MessageNotice<M>, bytes: Uint8Array | number, envelope: Envelope<M>): void {
    const { readers } = this.#context
    const { data, reply } = notice.message
    if (typeof bytes === 'number') return readers.pushMessage(notice, envelope.stage, bytes)
    // Only a reader with a long backlog asks for this.
    const pack = (): Packed<MessageNotice<M>> => this.#pack(this.#packer.store(bytes, Infinity), envelope, reply)
    const packing = { bytes: PACKED_MESSAGE_BYTES + bytes.length, pack }
    readers.pushMessage(notice, envelope.stage, footprintOf(data, bytes.length), packing)
  }

  #open(bytes: Uint8Array, envelope: Envelope<M>, reply: Reply<unknown>): Message<M> | undefined {
    const { from, how, request, decode } = envelope
    const reading = this.#read(bytes, from, 'a message', decode)
    if ('data' in reading) return new ReceivedMessage(from, reading.data, how, reply, request)
    request?.fail('refused', reading.cause)
    return undefined
  }

  /** A method of its own, so that the result holds nothing but these arguments. */
  #pack(bytes: Uint8Array, envelope: Envelope<M>, reply: Reply<unknown>): Packed<MessageNotice<M>> {
    return () => {
      const message = this.#open(bytes, envelope, reply)
      return message && noticeOf(message)
    }
  }

  #replyTo(from: Member<M>, send: (data: Uint8Array) => void): Reply<unknown> {
    let mayReply = true
    // No data makes it throw: what is asked, and by whom, is up to others, and must not end this process.
    return (value?: unknown, ...extra: unknown[]): void => {
      refuseExtra('reply(data)', value, extra)
      if (!mayReply) return
      mayReply = false
      send(this.#encodeReply(value, from))
    }
  }

  /** What cannot be read is counted and warned about. */
  #read(bytes: Uint8Array, { name, address }: Member<M>, what: string, decode: Decode): Reading {
    const { readMessage, refused, warn } = this.#context
    const reading = readingOf(decode(bytes), readMessage, 'readMessage')
    if ('data' in reading) return reading
    refused.messages++
    const problem = `${what} from ${JSON.stringify(name)} at ${address} cannot be read (${messageOf(reading.cause)})`
    const message = `${problem}, and is ignored; check the sender and readMessage`
    warn({ kind: 'message', about: name }, 'ROLLCALL_MESSAGE', message, reading)
    return reading
  }

  #encodeReply(value: unknown, { name }: Member<M>): Uint8Array {
    try {
      return encodedDirect(value)
    } catch (cause) {
      const message = `the reply to ${JSON.stringify(name)} cannot be sent: ${messageOf(cause)}`
      this.#context.warn({ kind: 'message', about: 'answer' }, 'ROLLCALL_MESSAGE', message, { cause })
      return NO_REPLY
    }
  }
}

function noticeOf<M>(message: Message<M>): MessageNotice<M> {
  return { type: 'message', member: message.from, message }
}

function ignoreReply(value?: unknown, ...extra: unknown[]): void {
  refuseExtra('reply(data)', value, extra)
}

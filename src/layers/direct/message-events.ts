/** Turns what `send()`, `ask()` and broadcasts carry into `message` events, by way of the cluster's `readMessage`. */
import type { ClientContext } from '../../client/client.ts'
import { refuseExtra } from '../../client/ignored-arguments.ts'
import type { Member } from '../../client/member.ts'
import type { Message, MessageHow, Reply } from '../../client/message.ts'
import type { Packed } from '../../client/stream.ts'
import { messageOf } from '../../errors.ts'
import { type Decoded, ownBytes } from '../payload/format.ts'
import { decodeDirectPayload, decodePlainPayload } from '../payload/message.ts'
import type { DirectCommand, MessageEvent, Question } from './commands.ts'
import { encodedDirect, NO_REPLY, type Reading, readingOf } from './payload.ts'
import { ReceivedMessage } from './received-message.ts'
import type { RequestKind } from './requests.ts'
import type { ServedRequest } from './served.ts'

/** All of a message but its data. */
interface Envelope<M> {
  readonly from: Member<M>
  readonly how: MessageHow
  readonly request: ServedRequest | undefined
  readonly decode: (bytes: Uint8Array) => Decoded<unknown>
  readonly reply: Reply<unknown>
}

export class MessageEvents<M> {
  /** The requests of `ask()`. */
  readonly ask: RequestKind<M> = {
    method: undefined,
    encode: encodedDirect,
    readReply: (bytes, from) => (bytes.length === 0 ? undefined : this.#read(bytes, from, 'a reply')),
  }
  readonly #parts: ClientContext<M, DirectCommand>
  readonly #replyToAll: (request: Question, data: Uint8Array) => void

  constructor(parts: ClientContext<M, DirectCommand>, replyToAll: (request: Question, data: Uint8Array) => void) {
    this.#parts = parts
    this.#replyToAll = replyToAll
  }

  /** `request` is undefined unless the message is a request to this member alone. */
  deliver(event: MessageEvent, from: Member<M>, request?: ServedRequest): void {
    const { how, data } = event
    const decode = event.toAll ? decodePlainPayload : decodeDirectPayload
    const envelope = {
      from,
      how,
      request,
      decode,
      reply: how === 'ask' ? this.#replyTo(event, from, request) : ignoreReply,
    }
    const message = this.#open(data, envelope)
    if (message !== undefined)
      this.#parts.emitMessage(message, data.length, (wrap) => this.#pack(ownBytes(data), envelope, wrap))
  }

  #open(bytes: Uint8Array, { from, how, request, decode, reply }: Envelope<M>): Message<M> | undefined {
    const reading = this.#read(bytes, from, 'a message', decode)
    if ('data' in reading) return new ReceivedMessage(from, reading.data, how, reply, request)
    request?.fail('refused', reading.cause)
    return undefined
  }

  /** A method of its own, so that the result holds nothing but these arguments. */
  #pack<Item>(bytes: Uint8Array, envelope: Envelope<M>, wrap: (message: Message<M>) => Item): Packed<Item> {
    return () => {
      const message = this.#open(bytes, envelope)
      return message && wrap(message)
    }
  }

  #replyTo({ number, toAll, from: asker }: MessageEvent, from: Member<M>, request?: ServedRequest): Reply<unknown> {
    let mayReply = true
    // No data makes it throw: what is asked, and by whom, is up to others, and must not end this process.
    return (value?: unknown, ...extra: unknown[]): void => {
      refuseExtra('reply(data)', value, extra)
      if (!mayReply) return
      mayReply = false
      const data = this.#encodeReply(value, from)
      if (request === undefined) this.#replyToAll({ asker, number, toAll }, data)
      else request.reply(data)
    }
  }

  /** What cannot be read is counted and warned about. */
  #read(
    bytes: Uint8Array,
    { name, address }: Member<M>,
    what: string,
    decode: (bytes: Uint8Array) => Decoded<unknown> = decodeDirectPayload,
  ): Reading {
    const { readMessage, refused, warn } = this.#parts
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
      this.#parts.warn({ kind: 'message', about: 'answer' }, 'ROLLCALL_MESSAGE', message, { cause })
      return NO_REPLY
    }
  }
}

function ignoreReply(value?: unknown, ...extra: unknown[]): void {
  refuseExtra('reply(data)', value, extra)
}

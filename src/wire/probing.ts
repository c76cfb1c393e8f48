/**
 * Pings, acks and gossip, written and read by hand: they are all that a cluster at rest sends, and nine of ten packets otherwise. The bytes
 * written are exactly those that msgpack writes. Only this form is read, with names in plain ASCII; for anything else, malformed
 * bodies included, the result is undefined, and the general reader (body.ts) decides. Measured on one core: a ping is written in
 * 380 ns instead of 980, and read in 260 ns instead of 720 (names as long as `m123`).
 */
import { type Digest, type Message, QUIET_LIMIT_MS, type Sequence } from '../protocol/types.ts'
import { putUint16, putUint32, uint16At, uint32At, writeId } from './bytes.ts'
import { idAt, nameAt } from './interned.ts'
import { ID_BYTES, NAME_LIMIT } from './limits.ts'
import type { Reader } from './msgpack.ts'

type Ping = Extract<Message, { readonly kind: 'ping' }>
type Ack = Extract<Message, { readonly kind: 'ack' }>
type Gossip = Extract<Message, { readonly kind: 'gossip' }>

/** The kinds' numbers in the header, and the lead bytes of msgpack values. */
const PING = 1
const ACK = 2
const GOSSIP = 5
const ARRAY_OF_ONE = 0x91
const ARRAY_OF_TWO = 0x92
const ARRAY_OF_SIX = 0x96
const ARRAY_OF_SEVEN = 0x97
const NULL = 0xc0
const BYTES = 0xc4
const UINT8 = 0xcc
const UINT16 = 0xcd
const UINT32 = 0xce
const TEXT = 0xa0
const TEXT8 = 0xd9
/** Texts shorter than this have their length in the lead byte. */
const SHORT_TEXT = 0x20

/** Array, two names with their lengths, four numbers, an id. */
const LONGEST = 1 + 2 * (2 + NAME_LIMIT) + 4 * 5 + 2 + ID_BYTES

/** Holds one body at a time. */
const into = new Uint8Array(LONGEST)
let end = 0

/** What {@link writeProbing} wrote: as many of its first bytes as that returned. To be copied at once. */
export const written: Uint8Array = into

/** Writes the body into {@link written}, and returns its length; 0 if it cannot be written here. */
export function writeProbing(sender: string, message: Message): number {
  if (message.kind === 'ping') return writePing(sender, message)
  if (message.kind === 'gossip') return writeGossip(sender, message)
  return message.kind === 'ack' && message.relayed === undefined && message.seen === undefined ? writeAck(sender, message) : 0
}

function writePing(sender: string, { sequence, target, targetInstance, digest }: Ping): number {
  into[0] = ARRAY_OF_SEVEN
  end = 1
  if (!putName(sender) || !putNumber(sequence) || !putName(target)) return 0
  into[end] = BYTES
  into[end + 1] = ID_BYTES
  writeId(into, end + 2, targetInstance)
  end += 2 + ID_BYTES
  return putDigest(digest) ? end : 0
}

function writeAck(sender: string, { sequence, digest }: Ack): number {
  into[0] = ARRAY_OF_SIX
  end = 1
  if (!putName(sender) || !putNumber(sequence)) return 0
  into[end++] = NULL
  return putDigest(digest) ? end : 0
}

function writeGossip(sender: string, { target }: Gossip): number {
  into[0] = target === undefined ? ARRAY_OF_ONE : ARRAY_OF_TWO
  end = 1
  return putName(sender) && (target === undefined || putName(target)) ? end : 0
}

function putDigest({ sum, count, quietMs }: Digest): boolean {
  return putNumber(sum) && putNumber(count) && putNumber(quietMs)
}

function putName(name: string): boolean {
  const { length } = name
  if (length > NAME_LIMIT) return false
  if (length < SHORT_TEXT) into[end++] = TEXT | length
  else {
    into[end++] = TEXT8
    into[end++] = length
  }
  for (let index = 0; index < length; index++) {
    const unit = name.charCodeAt(index)
    if (unit >= 0x80) return false
    into[end++] = unit
  }
  return true
}

function putNumber(value: number): boolean {
  if (value >>> 0 !== value) return false
  if (value < 0x80) into[end++] = value
  else if (value < 0x100) {
    into[end++] = UINT8
    into[end++] = value
  } else if (value < 0x1_0000) {
    into[end++] = UINT16
    putUint16(into, end, value)
    end += 2
  } else {
    into[end++] = UINT32
    putUint32(into, end, value)
    end += 4
  }
  return true
}

/** A message, and its sender's name. */
interface Probing {
  readonly name: string
  readonly message: Ping | Ack | Gossip
}

/** Not a number of 32 bits. */
const NONE = -1

/** Reads a body at the reader's position and moves past it; undefined, with nothing moved, if it does not have this form. */
export function readProbing(reader: Reader, kind: number): Probing | undefined {
  if (kind !== PING && kind !== ACK && kind !== GOSSIP) return undefined
  from = reader.bytes
  end = reader.at + 1
  const name = takeName()
  if (name === undefined) return undefined
  const message = takeMessage(kind, from[reader.at])
  // Bytes past the end are of an earlier datagram.
  if (message === undefined || end > reader.end) return undefined
  reader.at = end
  return { name, message }
}

let from: Uint8Array = into

/** `lead` is the first byte of the body, which says how many fields it has. */
function takeMessage(kind: number, lead: number | undefined): Probing['message'] | undefined {
  if (kind === PING) return lead === ARRAY_OF_SEVEN ? takePing() : undefined
  if (kind === ACK) return lead === ARRAY_OF_SIX ? takeAck() : undefined
  if (lead === ARRAY_OF_ONE) return { kind: 'gossip' }
  const target = lead === ARRAY_OF_TWO ? takeName() : undefined
  return target === undefined ? undefined : { kind: 'gossip', target }
}

function takePing(): Ping | undefined {
  const sequence = takeNumber() as Sequence
  const target = takeName()
  if (sequence === NONE || target === undefined || from[end] !== BYTES || from[end + 1] !== ID_BYTES) return undefined
  const targetInstance = idAt(from, end + 2)
  end += 2 + ID_BYTES
  const digest = takeDigest()
  return digest && { kind: 'ping', sequence, target, targetInstance, digest }
}

function takeAck(): Ack | undefined {
  const sequence = takeNumber() as Sequence
  if (sequence === NONE || from[end++] !== NULL) return undefined
  const digest = takeDigest()
  return digest && { kind: 'ack', sequence, relayed: undefined, digest }
}

function takeDigest(): Digest | undefined {
  const sum = takeNumber()
  const count = takeNumber()
  const quietMs = takeNumber()
  return sum === NONE || count === NONE || quietMs === NONE || quietMs > QUIET_LIMIT_MS ? undefined : { sum, count, quietMs }
}

function takeName(): string | undefined {
  const lead = from[end] as number
  let length = lead - TEXT
  end++
  if (lead === TEXT8) length = from[end++] as number
  else if (length < 0 || length >= SHORT_TEXT) return undefined
  const name = length === 0 || length > NAME_LIMIT ? undefined : nameAt(from, end, length)
  end += length
  return name
}

function takeNumber(): number {
  const lead = from[end++] as number
  if (lead < 0x80) return lead
  const at = end
  switch (lead) {
    case UINT8:
      end += 1
      return from[at] as number
    case UINT16:
      end += 2
      return uint16At(from, at)
    case UINT32:
      end += 4
      return uint32At(from, at)
    default:
      return NONE
  }
}

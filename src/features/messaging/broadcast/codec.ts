/** The datagrams of broadcasts, and their wire format. */
import { isBytes } from '../../../input/realm.ts'
import type { Claim, Instance, Life } from '../../../protocol/types.ts'
import {
  ARRAY_WIDTH,
  type Bodies,
  BYTE_WIDTH,
  bytesWidth,
  ID_WIDTH,
  LONG_ARRAY_WIDTH,
  type MessageOf,
  textWidth,
  UINT32_WIDTH,
  ZEROS,
} from '../../../wire/body.ts'
import { type Fields, idBytes, idOf, isUint32 } from '../../../wire/fields.ts'
import { DATAGRAM_LIMIT, HEADER_BYTES } from '../../../wire/limits.ts'
import { Reader } from '../../../wire/msgpack.ts'
import { isName } from '../../../wire/text.ts'
import { encodeUpdate, readUpdates } from '../../../wire/update.ts'
import { readDatagramPayload } from '../../shared/payload/datagram.ts'

/** The shortest `heard` in bytes that asks for what its sender has missed: the answer has three times as many at most, a full datagram. */
const HEARD_MIN_BYTES: number = Math.ceil(DATAGRAM_LIMIT / 3)

/** A message from a service to all members, identified by the instance that sent it and its number. */
export interface Broadcast extends Pick<Life, 'name' | 'instance'> {
  /** Each instance numbers its broadcasts from 1 on. Unsigned, 32 bits. */
  readonly number: number
  /** Milliseconds since it was first sent, not counting the time in transit. */
  readonly ageMs: number
  /** It is a request. */
  readonly asks: boolean
  /** The encoded payload. */
  readonly data: Uint8Array
}

/** Which broadcasts of an instance were received. */
export interface Heard {
  /** The instance that sent the broadcasts. */
  readonly instance: Instance
  /** The first and the last number of each range that was received, in ascending order. */
  readonly ranges: readonly number[]
}

/** The most datagrams that one digest may request: under half of what Node reads in a loop iteration. */
export const PULL_CREDIT = 12

/** What a digest requests from its receiver. */
export interface Pull {
  /** How many datagrams the response may have. */
  readonly credit: number
  /** For this long the sender wants no broadcasts pushed to it; 0 changes nothing. */
  readonly pauseMs: number
  /** Authors whose claims the sender lacks. */
  readonly wanted: readonly Instance[]
}

/** Identifies an author to a member that never listed it. It has no effect on membership. */
export interface AuthorClaim {
  /** The author's name, instance, address and metadata. */
  readonly claim: Claim
  /** Whether the author has left or was removed, as far as the sender knows. */
  readonly hasDeparted: boolean
}

export type BroadcastMessage =
  | {
      /** The kind of message. */
      readonly kind: 'broadcast'
      /** The instance that it is addressed to. */
      readonly targetInstance: Instance
      /** The broadcasts that it carries. */
      readonly items: readonly Broadcast[]
      /** The sender of `heard` lacks more than could be sent. */
      readonly hasMore: boolean
      /** It responds to a {@link Pull}. Only then can it have an `author`. */
      readonly isRepair?: true
      /** An author's claim, which the receiver has requested. */
      readonly author?: AuthorClaim
    }
  | {
      /** The kind of message. */
      readonly kind: 'heard'
      /** For how long the sender has been able to receive broadcasts. */
      readonly forMs: number
      /** It covers the instances above this one. */
      readonly behind: Instance
      /** The last instance that it covers. */
      readonly through: Instance
      /** What the sender has received from each of those instances. */
      readonly lives: readonly Heard[]
      /** Whether the receiver may send its own `heard` in return. */
      readonly opens: boolean
      /** What the sender requests. A digest about one instance has none. */
      readonly pull?: Pull
    }

export const BROADCAST_BODIES: Bodies<BroadcastMessage['kind']> = {
  broadcast: {
    number: 16,
    width: (sender, { items, isRepair, author }) =>
      (isRepair ? repairWidth(author) : 0) +
      ARRAY_WIDTH +
      textWidth(sender) +
      ID_WIDTH +
      BYTE_WIDTH +
      LONG_ARRAY_WIDTH +
      items.reduce((sum, item) => sum + itemWidth(item), 0),
    fields: (sender, { targetInstance, items, hasMore, isRepair, author }) => [
      sender,
      idBytes(targetInstance),
      hasMore,
      items.map(({ name, instance, number, ageMs, asks, data }) => [
        name,
        idBytes(instance),
        number,
        ageMs,
        asks,
        data,
      ]),
      ...(isRepair ? [repairFields(author)] : []),
    ],
    read: ([, instance, hasMore, items, repair]) => {
      const digits = idOf(instance)
      const said = readEach(items, readItem)
      if (digits === undefined || typeof hasMore !== 'boolean' || said === undefined) return undefined
      return { kind: 'broadcast', targetInstance: digits as Instance, items: said, hasMore, ...readRepair(repair) }
    },
  },
  heard: {
    number: 17,
    width: (sender, message) =>
      Math.max(heardWidth(sender, message), message.opens ? 0 : HEARD_MIN_BYTES - HEADER_BYTES),
    fields: (sender, message) => {
      const { forMs, behind, through, lives, opens, pull } = message
      const filler = ZEROS.subarray(
        0,
        opens ? 0 : Math.max(0, HEARD_MIN_BYTES - HEADER_BYTES - heardWidth(sender, message)),
      )
      const added =
        pull === undefined ? [] : [[pull.credit, pull.pauseMs, pull.wanted.map((instance) => idBytes(instance))]]
      return [
        sender,
        opens,
        forMs,
        idBytes(behind),
        idBytes(through),
        lives.map(({ instance, ranges }) => [idBytes(instance), ...ranges]),
        filler,
        ...added,
      ]
    },
    read: ([, opens, forMs, behind, through, lives, , pull]) => {
      const [low, high] = [idOf(behind), idOf(through)]
      const heard = readEach(lives, readHeard)
      if (
        typeof opens !== 'boolean' ||
        !isUint32(forMs) ||
        low === undefined ||
        high === undefined ||
        heard === undefined
      )
        return undefined
      return {
        kind: 'heard',
        forMs,
        behind: low as Instance,
        through: high as Instance,
        lives: heard,
        opens,
        ...readPull(pull),
      }
    },
  },
}

function itemWidth({ name, data }: Broadcast): number {
  return ARRAY_WIDTH + textWidth(name) + ID_WIDTH + UINT32_WIDTH + UINT32_WIDTH + BYTE_WIDTH + bytesWidth(data.length)
}

function readItem([name, instance, number, ageMs, asks, data]: Fields): Broadcast | undefined {
  const digits = idOf(instance)
  const said = readDatagramPayload(data)
  if (
    !isName(name) ||
    digits === undefined ||
    !isUint32(number) ||
    !isUint32(ageMs) ||
    typeof asks !== 'boolean' ||
    said === undefined
  )
    return undefined
  return { name, instance: digits as Instance, number, ageMs, asks, data: said }
}

function claimBytes({ claim }: AuthorClaim): Uint8Array {
  return encodeUpdate({ claim, accuser: undefined, refused: false })
}

function repairWidth(author: AuthorClaim | undefined): number {
  return ARRAY_WIDTH + (author === undefined ? 0 : bytesWidth(claimBytes(author).length) + BYTE_WIDTH)
}

function repairFields(author: AuthorClaim | undefined): Fields {
  return author === undefined ? [] : [claimBytes(author), author.hasDeparted]
}

const claimReader = new Reader()

function readRepair(value: unknown): Pick<MessageOf<'broadcast'>, 'isRepair' | 'author'> {
  if (!Array.isArray(value)) return {}
  const [bytes, hasDeparted] = value as Fields
  if (!isBytes(bytes) || typeof hasDeparted !== 'boolean') return { isRepair: true }
  claimReader.load(bytes)
  const claim = readUpdates(claimReader)?.[0]?.claim
  return { isRepair: true, ...(claim?.state === 'alive' && { author: { claim, hasDeparted } }) }
}

function readPull(value: unknown): Pick<MessageOf<'heard'>, 'pull'> {
  const [credit, pauseMs, instances]: Fields = Array.isArray(value) ? value : []
  if (!isUint32(credit) || !isUint32(pauseMs) || !Array.isArray(instances)) return {}
  const wanted = instances.flatMap((bytes) => idOf(bytes) ?? []) as Instance[]
  return { pull: { credit: Math.min(credit, PULL_CREDIT), pauseMs, wanted } }
}

function heardWidth(sender: string, { lives, pull }: MessageOf<'heard'>): number {
  const pulled =
    pull === undefined ? 0 : ARRAY_WIDTH + BYTE_WIDTH + UINT32_WIDTH + LONG_ARRAY_WIDTH + ID_WIDTH * pull.wanted.length
  const listed = lives.reduce(
    (sum, { ranges }) =>
      sum + (ranges.length < 15 ? ARRAY_WIDTH : LONG_ARRAY_WIDTH) + ID_WIDTH + UINT32_WIDTH * ranges.length,
    0,
  )
  return (
    ARRAY_WIDTH +
    textWidth(sender) +
    BYTE_WIDTH +
    UINT32_WIDTH +
    2 * ID_WIDTH +
    LONG_ARRAY_WIDTH +
    listed +
    bytesWidth(0) +
    pulled
  )
}

/** Numbers in rising order, two for each range. */
function readHeard([instance, ...ranges]: Fields): Heard | undefined {
  const digits = idOf(instance)
  const rises = ranges.every((end, index) => isUint32(end) && (index === 0 || end >= (ranges[index - 1] as number)))
  return digits !== undefined && rises && ranges.length % 2 === 0
    ? { instance: digits as Instance, ranges: ranges as readonly number[] }
    : undefined
}

/** Each part of an array of arrays; undefined if one is not what it must be. */
function readEach<Part>(value: unknown, read: (fields: Fields) => Part | undefined): readonly Part[] | undefined {
  if (!Array.isArray(value)) return undefined
  const parts = (value as Fields).map((fields) => (Array.isArray(fields) ? read(fields) : undefined))
  return parts.every((part) => part !== undefined) ? parts : undefined
}

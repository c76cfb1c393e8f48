/** All that one member has to tell another about the tasks of one name. Each statement replaces the one before. */
import { bytesOf, type Id, type Ids, KEYS_LIMIT } from './keys.ts'

/** The sender's keys. */
export interface Offer {
  /** That of its list. 0 if it takes no keys. */
  readonly digest: number
  /** The digest of another list, or 0, and how the two differ. */
  readonly base: number
  readonly changes: Ids
  /** The sender cannot make out the recipient's list, and asks for all of it. */
  readonly needsList: boolean
}

/** The sender's claims, and its answer to those of the recipient. */
export interface Exchange {
  /** Rises when `wanted` gains a claim. */
  readonly round: number
  /** The keys that the recipient has yet to confirm. */
  readonly wanted: Ids | readonly Id[]
  /** Those of them that the recipient is to stop. */
  readonly taken: Ids | readonly Id[]
  /** The recipient's latest round. All its wanted keys are confirmed, except for `refused`. */
  readonly answered: number
  readonly refused: Ids | readonly Id[]
}

/** Shows whether the sender and the recipient list the same hosts. */
export interface Removals {
  /** The IDs of hosts that the sender has removed. */
  readonly removed: Ids | readonly Id[]
  /** The sender lists a host that the recipient has removed. */
  readonly listsRemoved: boolean
}

export interface Statement extends Offer, Exchange, Removals {
  /** Changes when the sender has forgotten the recipient, or has opened the name again. */
  readonly session: number
  readonly isHost: boolean
}

/** Its fixed fields, and the lengths of its five lists. */
const HEADER_LENGTH = 13

/** What the layer sends for a name that it has closed. */
const CLOSED = new Uint8Array(8 * HEADER_LENGTH)

export function encodeStatement(statement: Statement): Uint8Array {
  const { session, isHost, digest, base, needsList, round, answered, changes, wanted, taken, refused } = statement
  const lists = [changes, wanted, taken, refused, statement.removed]
  const fixed = [
    session,
    Number(isHost),
    digest,
    base,
    Number(needsList),
    round,
    answered,
    Number(statement.listsRemoved),
  ]
  return bytesOf([...fixed, ...lists.map(({ length }) => length)], ...lists)
}

/** Undefined if it is malformed. Further bytes are ignored. */
export function decodeStatement(received: Uint8Array): Statement | undefined {
  const bytes = received.length === 0 ? CLOSED : received
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  let offset = 0
  const read = (count: number): Float64Array | undefined => {
    if (count > KEYS_LIMIT || offset + 8 * count > bytes.length) return undefined
    const numbers = new Float64Array(count)
    for (let index = 0; index < count; index++, offset += 8) numbers[index] = view.getFloat64(offset)
    return numbers.every((each) => Number.isSafeInteger(each) && each >= 0) ? numbers : undefined
  }
  const header = read(HEADER_LENGTH)
  if (header === undefined) return undefined
  const [session = 0, isHost, digest = 0, base = 0, needsList, round = 0, answered = 0, listsRemoved, ...lengths] =
    header
  const [changes, wanted, taken, refused, removed] = lengths.map(read)
  if (!changes?.every((id, index) => index === 0 || id > (changes[index - 1] as Id))) return undefined
  if (wanted === undefined || taken === undefined || refused === undefined || removed === undefined) return undefined
  const offer = { digest, base, changes, needsList: needsList === 1 }
  const removals = { removed, listsRemoved: listsRemoved === 1 }
  return { session, isHost: isHost === 1, ...offer, ...removals, round, wanted, taken, answered, refused }
}

/** All that one member has to tell another about the tasks of one name. Each statement replaces the one before. */
import { bytesOf, type Id, type Ids, KEYS_LIMIT } from './keys.ts'
import { isWeight } from './loads.ts'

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

/** The keys that the sender claims or runs. */
export interface HoldingsUpdate {
  /** That of its holdings, that of earlier ones or 0, and the entries to remove from those or to append. */
  readonly version: number
  readonly from: number
  readonly toggled: Ids | readonly number[]
  /** The sender cannot make out the recipient's holdings, and asks for all of them. */
  readonly needsHoldings: boolean
}

export interface Declaration extends HoldingsUpdate {
  readonly weight: number
  /** Most of the sender's tasks fail. */
  readonly isFailing: boolean
  /** Among how many hosts the sender has run keys without the recipient's consent, or 0. */
  readonly side: number
}

export interface Statement extends Offer, Exchange {
  /** Changes when the sender has forgotten the recipient, or has opened the name again. */
  readonly session: number
  readonly isHost: boolean
  /** An empty statement has none, and nor has one of 0.20. */
  readonly declaration: Declaration | undefined
}

/** Its fixed fields, and the lengths of its five lists. The last field and the last list are unused. */
const HEADER_LENGTH = 13
/** The same for a declaration, after its weight. */
const DECLARATION_LENGTH = 6
/** How many IDs the layer carries in one statement. */
const IDS_LIMIT = 4 * KEYS_LIMIT

/** What the layer sends for a name that it has closed. */
const CLOSED = new Uint8Array(8 * HEADER_LENGTH)

export function encodeStatement(statement: Statement & { readonly declaration: Declaration }): Uint8Array {
  const { session, isHost, digest, base, needsList, round, answered, changes, wanted, taken, refused } = statement
  const lists = [changes, wanted, taken, refused, []]
  const lengths = lists.map(({ length }) => length)
  const header = [session, Number(isHost), digest, base, Number(needsList), round, answered, 0, ...lengths]
  const { weight, isFailing, side, version, needsHoldings } = statement.declaration
  // The recipient asks for holdings that were left out. They fit then, since it has the list.
  const fits = lengths.reduce((sum, length) => sum + length, statement.declaration.toggled.length) <= IDS_LIMIT
  const { from, toggled } = fits ? statement.declaration : { from: version, toggled: [] }
  const declared = [weight, Number(isFailing), side, version, from, Number(needsHoldings), toggled.length]
  return bytesOf(header, ...lists, declared, toggled)
}

/** Undefined if it is malformed. Further bytes are ignored. */
export function decodeStatement(received: Uint8Array): Statement | undefined {
  const reader = new Reader(received.length === 0 ? CLOSED : received)
  const header = reader.read(HEADER_LENGTH, isCount)
  if (header === undefined) return undefined
  const [session = 0, isHost, digest = 0, base = 0, needsList, round = 0, answered = 0, , ...lengths] = header
  const [changes, wanted, taken, refused, unused] = lengths.map((length) => reader.read(length, isCount))
  if (!changes?.every((id, index) => index === 0 || id > (changes[index - 1] as Id))) return undefined
  if (wanted === undefined || taken === undefined || refused === undefined || unused === undefined) return undefined
  const hasDeclaration = !reader.isAtEnd
  const declaration = hasDeclaration ? readDeclaration(reader) : undefined
  if (hasDeclaration && declaration === undefined) return undefined
  const offer = { digest, base, changes, needsList: needsList === 1 }
  return { session, isHost: isHost === 1, ...offer, round, wanted, taken, answered, refused, declaration }
}

function readDeclaration(reader: Reader): Declaration | undefined {
  const [weight] = reader.read(1, isWeight) ?? []
  const [isFailing, side = 0, version = 0, from = 0, needsHoldings, length] =
    reader.read(DECLARATION_LENGTH, isCount) ?? []
  const toggled = length === undefined ? undefined : reader.read(length, Number.isSafeInteger)
  if (weight === undefined || toggled === undefined) return undefined
  return { weight, isFailing: isFailing === 1, side, version, from, toggled, needsHoldings: needsHoldings === 1 }
}

function isCount(value: number): boolean {
  return Number.isSafeInteger(value) && value >= 0
}

/** Reads big-endian doubles. */
class Reader {
  readonly #view: DataView
  #offset = 0

  constructor(bytes: Uint8Array) {
    this.#view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  }

  get isAtEnd(): boolean {
    return this.#offset === this.#view.byteLength
  }

  read(count: number, isValid: (value: number) => boolean): Float64Array | undefined {
    if (count > KEYS_LIMIT || this.#offset + 8 * count > this.#view.byteLength) return undefined
    const numbers = new Float64Array(count)
    for (let index = 0; index < count; index++, this.#offset += 8) numbers[index] = this.#view.getFloat64(this.#offset)
    return numbers.every(isValid) ? numbers : undefined
  }
}

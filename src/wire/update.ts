/**
 * Updates: what is said about one life, framed so that it is encoded once, spliced into many datagrams, and passed on whole by
 * members that do not know all of its fields.
 *
 * ```
 * known length  2
 * tail length   2
 * known         one msgpack array: state, name, instance, incarnation, host, port, metadata, accuser
 * tail          one msgpack array: of a living member, how far its incarnation has risen, its feature bits and its key report; what newer versions added
 * ```
 *
 * Each update is sent and received many times over, so both directions remember: a claim its bytes, and {@link KnownUpdates} what
 * bytes mean.
 */
import { isBytes } from '../input/realm.ts'
import { type Claim, type ClaimState, type Incarnation, startOf, type Update } from '../protocol/types.ts'
import { putUint16, uint16At } from './bytes.ts'
import { addressOf, type Fields, idBytes, isIncarnation, isUint32, lifeOf } from './fields.ts'
import { decodeKeyReport, encodeKeyReport } from './key-report.ts'
import { METADATA_LIMIT, TAIL_LIMIT, UPDATE_FRAME_BYTES, UPDATE_LIMIT } from './limits.ts'
import { pack, Reader } from './msgpack.ts'
import { isName } from './text.ts'

/** By their numbers on the wire. */
const STATES: readonly ClaimState[] = ['alive', 'suspect', 'failed', 'left']

const KNOWN_FIELDS = 8
/** What an accusation may say in addition to the accuser's name. */
const REFUSED = 1
const NO_BYTES: Uint8Array = new Uint8Array(0)

/** Reads back what was just written, before anybody else does. */
const proof = new Reader()

interface Written extends Accusation {
  readonly bytes: Uint8Array
}

type Accusation = Pick<Update, 'accuser' | 'refused'>

/** Each claim's bytes as written last: gossip, lists and answers all send it. They live as long as the claim. */
const written = new WeakMap<Claim, Written>()

/**
 * The update's bytes, which are shared: do not change them. Throws for an update that its readers would refuse, as it would cost
 * every datagram that carries it.
 */
export function encodeUpdate({ claim, accuser, refused }: Update): Uint8Array {
  const before = written.get(claim)
  if (before !== undefined && before.accuser === accuser && before.refused === refused) return before.bytes
  const bytes = newlyWritten(claim, { accuser, refused })
  written.set(claim, { accuser, refused, bytes })
  return bytes
}

function newlyWritten(claim: Claim, { accuser, refused }: Accusation): Uint8Array {
  const { address, metadata = null, tail = tailOf(claim) } = claim
  const fields = pack([
    STATES.indexOf(claim.state), claim.name, idBytes(claim.instance), claim.incarnation,
    address.host, address.port, metadata, refused ? [accuser, REFUSED] : accuser ?? null,
  ])
  const bytes = new Uint8Array(UPDATE_FRAME_BYTES + fields.length + tail.length)
  putUint16(bytes, 0, fields.length)
  putUint16(bytes, 2, tail.length)
  bytes.set(fields, UPDATE_FRAME_BYTES)
  bytes.set(tail, UPDATE_FRAME_BYTES + fields.length)
  if (!isReadable(bytes)) throw new RangeError(`An update about ${JSON.stringify(claim.name)} that no member would read`)
  return bytes
}

/** Of a claim that this process makes. Others pass the tail on as it came. */
function tailOf(claim: Claim): Uint8Array {
  const risen = claim.incarnation - startOf(claim)
  if (claim.keyReport !== undefined) return pack([risen, claim.features ?? 0, encodeKeyReport(claim.keyReport)])
  if (claim.features !== undefined) return pack([risen, claim.features])
  return risen === 0 ? NO_BYTES : pack([risen])
}

function isReadable(bytes: Uint8Array): boolean {
  if (bytes.length > UPDATE_LIMIT) return false
  proof.load(bytes)
  return readUpdates(proof) !== undefined
}

/** All updates from the reader's position to its end; undefined if one is malformed. */
export function readUpdates(reader: Reader): readonly Update[] | undefined {
  const updates: Update[] = []
  while (reader.at < reader.end) {
    const update = readUpdate(reader)
    if (update === undefined) return undefined
    updates.push(update)
  }
  return updates
}

function readUpdate(reader: Reader): Update | undefined {
  const start = reader.at
  const fieldsAt = start + UPDATE_FRAME_BYTES
  if (fieldsAt > reader.end) return undefined
  const tailAt = fieldsAt + uint16At(reader.bytes, start)
  const tailLength = uint16At(reader.bytes, start + 2)
  const end = tailAt + tailLength
  if (end > reader.end || tailLength > TAIL_LIMIT) return undefined
  let update = knownUpdates.get(reader.view, start, end)
  if (update === undefined) {
    update = readAnew(reader, fieldsAt, tailAt, end)
    if (update === undefined) return undefined
    knownUpdates.add(reader.view, start, end, update)
  }
  reader.at = end
  return update
}

function readAnew(reader: Reader, fieldsAt: number, tailAt: number, end: number): Update | undefined {
  reader.at = fieldsAt
  const fields = reader.take(tailAt)
  if (reader.at !== tailAt || !Array.isArray(fields) || fields.length !== KNOWN_FIELDS) return undefined
  if (end === tailAt) return updateOf(fields, undefined, 0)
  const tail = reader.take(end)
  const [risen, features, keys]: Fields = Array.isArray(tail) ? tail : []
  const bytes = reader.bytes.slice(tailAt, end)
  return updateOf(fields, bytes, isIncarnation(risen) ? risen : 0, isUint32(features) ? features : undefined, decodeKeyReport(keys))
}

/** `risen` is what the first element of the tail says of a living member. */
function updateOf(fields: Fields, tail: Uint8Array | undefined, risen: number, features?: number, keyReport?: string): Update | undefined {
  const [stateNumber, name, instance, incarnation, host, port, metadataBytes, accusation] = fields
  const [accuser, testimony]: Fields = Array.isArray(accusation) && isUint32(accusation[1]) ? accusation : [accusation]
  const state = isUint32(stateNumber) ? STATES[stateNumber] : undefined
  const life = lifeOf(name, instance, incarnation)
  const address = addressOf(host, port)
  if (state === undefined || life === undefined || address === undefined) return undefined
  const isShown = state === 'alive' || state === 'suspect'
  if (!(isShown ? isMetadata(metadataBytes) : metadataBytes === null)) return undefined
  if (!(state === 'suspect' ? isName(accuser) : accusation === null)) return undefined
  const metadata = isMetadata(metadataBytes) ? metadataBytes.slice() : undefined // copied: it outlives the datagram
  const first = isShown && risen > 0 && risen <= life.incarnation ? (life.incarnation - risen) as Incarnation : undefined
  const claim = { name: life.name, instance: life.instance, incarnation: life.incarnation, first, state, address, metadata, tail, features, keyReport }
  return { claim, accuser: isName(accuser) ? accuser : undefined, refused: testimony === REFUSED }
}

/** Only its length matters here: its content is read when a user asks for it. */
function isMetadata(value: unknown): value is Uint8Array {
  return isBytes(value) && value.length <= METADATA_LIMIT
}

/** Updates of one generation: more than spread through a large cluster at a time. Each takes a few hundred bytes. */
export const KNOWN_UPDATES_LIMIT = 8192

/**
 * After this many milliseconds a generation ends even if it is not full: by then hardly anybody passes its updates on any more. So a
 * process that has heard of many members at once gives up to 40 MB back.
 */
export const KNOWN_UPDATES_MS = 60_000

/** Which generation somebody has seen last, and since when. */
export interface SeenGeneration {
  number: number
  sinceMs: number
}

interface Known {
  /** Its bytes, four at a time ({@link wordAt}), and how many they are. */
  readonly words: Int32Array
  readonly length: number
  readonly update: Update
}

/**
 * Updates read lately, by their bytes. Each update reaches a member a dozen times, from as many neighbours. A look-up takes a
 * tenth of the time of reading and checking it anew, and all holders of an update share its memory.
 *
 * What bytes mean depends on nothing but the bytes, and updates never change, so one cache serves the whole process. The key is a
 * hash of the bytes, which are then compared. As a string key they would have to be copied and hashed by the engine, which took
 * 250 ns where this takes 100. Of two updates with the same hash the later one is kept.
 */
export class KnownUpdates {
  /** Key: {@link hashOf} the update's bytes. Bound: {@link KNOWN_UPDATES_LIMIT}; when it is full or old it becomes `#old`. */
  #young = new Map<number, Known>()
  /** Updates not asked for since they became old are forgotten with it. Key and bound: the same. */
  #old = new Map<number, Known>()
  #generation = 0

  /** The update from `start` to `end`, if it was read lately. */
  get(bytes: DataView, start: number, end: number): Update | undefined {
    const hash = hashOf(bytes, start, end)
    const young = this.#young.get(hash)
    if (young !== undefined && isAt(young, bytes, start, end)) return young.update
    const old = this.#old.get(hash)
    if (old === undefined || !isAt(old, bytes, start, end)) return undefined
    this.#put(hash, old)
    return old.update
  }

  /** Copies the bytes, which are four at least. */
  add(bytes: DataView, start: number, end: number, update: Update): void {
    const words = new Int32Array(Math.ceil((end - start) / 4))
    for (let index = 0; index < words.length; index++) words[index] = wordAt(bytes, start + 4 * index, end)
    this.#put(hashOf(bytes, start, end), { words, length: end - start, update })
  }

  /**
   * Forgets what was not read for a minute or two. Each user of the cache calls it now and then, with a record of its own, as one
   * simulated clock says nothing about another.
   */
  forgetOld(seen: SeenGeneration, nowMs: number): void {
    if (seen.number !== this.#generation) {
      seen.number = this.#generation
      seen.sinceMs = nowMs
    } else if (nowMs - seen.sinceMs >= KNOWN_UPDATES_MS) this.#endGeneration()
  }

  #put(hash: number, known: Known): void {
    if (this.#young.size >= KNOWN_UPDATES_LIMIT) this.#endGeneration()
    this.#young.set(hash, known)
  }

  #endGeneration(): void {
    this.#old = this.#young
    this.#young = new Map()
    this.#generation++
  }
}

/** The updates that this process has read lately. */
export const knownUpdates: KnownUpdates = new KnownUpdates()

const GOLDEN = 0x9e3779b1

/** Over whole words, then over the bytes that are left. Signed, as larger numbers would each be an object on the heap. */
function hashOf(bytes: DataView, start: number, end: number): number {
  let hash = end - start
  let index = start
  for (; index + 4 <= end; index += 4) {
    hash = Math.imul(hash ^ bytes.getInt32(index, true), GOLDEN)
    hash ^= hash >>> 15
  }
  for (; index < end; index++) hash = Math.imul(hash ^ bytes.getUint8(index), GOLDEN)
  return hash ^ (hash >>> 15)
}

function isAt({ words, length }: Known, bytes: DataView, start: number, end: number): boolean {
  if (length !== end - start) return false
  for (let index = 0; index < words.length; index++) if (words[index] !== wordAt(bytes, start + 4 * index, end)) return false
  return true
}

/** The four bytes at `at`, or the last four before `end` if fewer are left. */
function wordAt(bytes: DataView, at: number, end: number): number {
  return bytes.getInt32(Math.min(at, end - 4), true)
}

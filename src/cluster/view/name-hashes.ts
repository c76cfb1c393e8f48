/**
 * Hashes all names of a list with one seed. Neighbours in a sorted list, such as the pods of one deployment, have a long
 * common prefix, which is hashed only once. Finding that prefix costs as much as hashing it, so each name remembers the
 * one that followed it last. A list that is filtered or has changed needs a look-up only where it differs.
 */
import { continueHash, finishHash, startHash } from '../../protocol/tools/hash.ts'

interface KnownName {
  readonly name: string
  /** Its UTF-16 units, which V8 reads faster from an array than from a string. */
  readonly units: readonly number[]
  next: KnownName | undefined
  /** The length of its common prefix with `next`. */
  shared: number
}

/** About 4,000 names of pods. */
export const KNOWN_BYTES_LIMIT: number = 2 * 1024 * 1024
const NAME_BYTES = 192
const UNIT_BYTES = 10

/** Key: name. Bound: {@link KNOWN_BYTES_LIMIT} beyond twice the largest list among them, and one more list. */
const known = new Map<string, KnownName>()
let knownBytes = 0
let largestListBytes = 0

/** Precedes the first name of each list. */
const head: KnownName = { name: '', units: [], next: undefined, shared: 0 }

/** Index: how many units of the latest name have been hashed. Bound: the longest known name. */
const states: number[] = [0]

/** `hashText(name, seed) | 0` for each member. V8 keeps signed integers in an array without converting them. */
export function nameHashes(members: readonly { readonly name: string }[], seed: number): number[] {
  if (knownBytes > KNOWN_BYTES_LIMIT + 2 * largestListBytes) forgetNames()
  const hashes = new Array<number>(members.length)
  let totalUnits = 0
  let previous = head
  states[0] = startHash(seed)
  for (let index = 0; index < hashes.length; index++) {
    const { name } = members[index] as { readonly name: string }
    const { next } = previous
    const current = next !== undefined && next.name === name ? next : link(previous, name)
    const { units } = current
    let at = previous.shared
    let state = states[at] as number
    while (at < units.length) {
      state = continueHash(state, units[at++] as number)
      states[at] = state
    }
    hashes[index] = finishHash(state) | 0
    totalUnits += at
    previous = current
  }
  largestListBytes = Math.max(largestListBytes, NAME_BYTES * hashes.length + UNIT_BYTES * totalUnits)
  return hashes
}

/** An estimate of the memory that the remembered names take. */
export function knownNameBytes(): number {
  return knownBytes
}

function link(previous: KnownName, name: string): KnownName {
  const next = known.getOrInsertComputed(name, learn)
  const most = Math.min(previous.units.length, next.units.length)
  let shared = 0
  while (shared < most && previous.units[shared] === next.units[shared]) shared++
  previous.next = next
  previous.shared = shared
  return next
}

function learn(name: string): KnownName {
  const units: number[] = []
  for (let at = 0; at < name.length; at++) units.push(name.charCodeAt(at))
  knownBytes += NAME_BYTES + UNIT_BYTES * name.length
  return { name, units, next: undefined, shared: 0 }
}

/** All at once, since they refer to each other. */
function forgetNames(): void {
  known.clear()
  head.next = undefined
  states.length = 1
  knownBytes = largestListBytes = 0
}

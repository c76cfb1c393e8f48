/**
 * A cache of names and ids read lately: the same bytes give the very same string each time. A string built anew for each datagram
 * would have to be hashed anew, and compared letter by letter, wherever it is looked up.
 *
 * What bytes mean depends on nothing but the bytes, so one cache serves the whole process. It forgets by itself: a word has one
 * place, and gives way to the next word with the same place.
 */
import type { Incarnation, Instance, Life } from '../protocol/types.ts'
import { readId, uint48At } from './bytes.ts'

/** Places of each kind: enough that few of several thousand members share one. A power of two. */
const PLACES = 16_384

/** Filled, not built with `Array.from`: that takes milliseconds, and every program that imports rollcall waits for it. */
const empty = (): undefined[] => new Array<undefined>(PLACES).fill(undefined)

/** Index: some bits of the name's hash. Bound: {@link PLACES}, each at most as long as a name may be. */
const names: (string | undefined)[] = empty()

/** Two halves, each a signed word: those are compared and kept without an allocation. */
interface Id {
  readonly first: number
  readonly second: number
  readonly digits: Instance
}

/** Index: some bits of the id. Bound: {@link PLACES}. */
const ids: (Id | undefined)[] = empty()
const lives: (Life | undefined)[] = empty()

/**
 * The one string that V8 keeps for this text, as it does for the name of each property. Two of those are told apart by their addresses, and all
 * others letter by letter.
 */
export function interned(text: string): string {
  const named: Record<string, true> = Object.create(null)
  named[text] = true
  return Object.keys(named)[0] as string
}

/** The same string for the same name, whoever read it. */
export function knownName(name: string): string {
  let place = name.length
  for (let index = 0; index < name.length; index++) place = Math.imul(place, 31) + name.charCodeAt(index)
  place &= PLACES - 1
  const held = names[place]
  if (held === name) return held
  return (names[place] = interned(name))
}

/** The sixteen digits of the eight bytes at `at`. Most ids are random, so some of their bits make a good place. */
export function idAt(bytes: Uint8Array, at: number): Instance {
  const first = wordAt(bytes, at)
  const second = wordAt(bytes, at + 4)
  const place = (first ^ second) & (PLACES - 1)
  const held = ids[place]
  if (held !== undefined && held.first === first && held.second === second) return held.digits
  const digits = interned(readId(bytes, at)) as Instance
  ids[place] = { first, second, digits }
  return digits
}

/** The life of `name` whose instance is at `at`, with its incarnation behind it. */
export function lifeAt(bytes: Uint8Array, at: number, name: string): Life {
  const instance = idAt(bytes, at)
  const incarnation = uint48At(bytes, at + 8) as Incarnation
  const place = wordAt(bytes, at + 4) & (PLACES - 1)
  const held = lives[place]
  if (held !== undefined && held.incarnation === incarnation && held.instance === instance && held.name === name) return held
  return (lives[place] = { name, instance, incarnation })
}

function wordAt(bytes: Uint8Array, at: number): number {
  return ((bytes[at] as number) << 24) | ((bytes[at + 1] as number) << 16) | ((bytes[at + 2] as number) << 8) | (bytes[at + 3] as number)
}

import { continueHash, finishHash, startHash } from '../protocol/tools/hash.ts'

interface Neighbours {
  readonly previous: string
  readonly name: string
  /** The length of their common prefix. */
  readonly shared: number
}

/**
 * Index: a position in a list. Finding a common prefix costs as much as hashing it, so each result is kept until
 * another pair of names takes its position. Bound: the longest list.
 */
const neighbours: Neighbours[] = []

/**
 * Gives `hashText(name, seed)` for the names of a list in turn. Neighbours in a sorted list, such as the pods of one
 * deployment, have a long common prefix, which is hashed only once.
 */
export class NameHashes {
  /** Index: how many characters of the previous name have been hashed. */
  readonly #states: number[]
  #previous = ''
  #position = 0

  constructor(seed: number) {
    this.#states = [startHash(seed)]
  }

  next(name: string): number {
    const states = this.#states
    let at = sharedLength(this.#position++, this.#previous, name)
    let state = states[at] as number
    while (at < name.length) {
      state = continueHash(state, name.charCodeAt(at++))
      states[at] = state
    }
    this.#previous = name
    return finishHash(state)
  }
}

function sharedLength(position: number, previous: string, name: string): number {
  const known = neighbours[position]
  if (known?.name === name && known.previous === previous) return known.shared
  let shared = 0
  while (shared < name.length && name.charCodeAt(shared) === previous.charCodeAt(shared)) shared++
  neighbours[position] = { previous, name, shared }
  return shared
}

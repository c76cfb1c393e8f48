/** Notices a write that returns a new state, as a reducer does. Its caller would see a change that is never saved. */
import { isDeepStrictEqual } from 'node:util'
import { isPlainObject } from '../../input/realm.ts'
import { isSame, isWhole, outline } from './outline.ts'

/** A method's first runs may change nothing, and so show nothing. */
const MOST_TRIALS = 10

const RETURNS_STATE =
  'a write has returned a new state, and has changed nothing; change the state in place, as with Object.assign(state, next). ' +
  'If that result is only a reply, wrap it, as in { reply }'

/** One for each write method. */
export class WriteCheck {
  /** Whether it is still unknown if `load` restores what this method stores. See `StoreCheck`. */
  restores: 'unknown' | 'yes' | 'no' = 'unknown'
  #trials = MOST_TRIALS

  run<State extends object>(state: State, write: (state: State, input: unknown) => unknown, input: unknown): unknown {
    if (this.#trials === 0) return write(state, input)
    const before = outline(state)
    const result = write(state, input)
    // What the outline does not show may have changed.
    const isUnchanged = isWhole(before) && !before.values.some(ArrayBuffer.isView) && isSame(before, outline(state))
    if (isUnchanged && isNextState(state, result, input)) throw new TypeError(RETURNS_STATE)
    this.#trials = isUnchanged ? this.#trials - 1 : 0
    return result
  }
}

function isNextState(state: object, result: unknown, input: unknown): boolean {
  if (Array.isArray(state) && Array.isArray(result)) {
    if (result.length !== state.length + 1) return false
    // Any list of one item would fit an empty state.
    return state.length === 0 ? isDeepStrictEqual(result[0], input) : state.every((item, at) => item === result[at])
  }
  if (!isPlainObject(state) || !isPlainObject(result)) return false
  const keys = Object.keys(state)
  const hasSameShape = (key: string): boolean => Object.hasOwn(result, key) && isLike(state[key], result[key])
  if (keys.length !== Object.keys(result).length || !keys.every(hasSameShape)) return false
  return keys.some((key) => !isDeepStrictEqual(state[key], result[key]))
}

/** A reply such as `{ players: 2 }` is no state. */
function isLike(value: unknown, other: unknown): boolean {
  if (value === null || value === undefined || other === null || other === undefined) return true
  return typeof value === typeof other && Array.isArray(value) === Array.isArray(other)
}

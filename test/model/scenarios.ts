/** Which calls are made where. */
import { ABORTS, type Step } from './caller.ts'
import { CALLS } from './calls.ts'
import { type Ending, ENDINGS } from './failures.ts'
import { PLACES } from './places.ts'

export interface Scenario {
  /** Of the virtual network. */
  readonly seed: number
  readonly thread: boolean
  readonly unref: boolean
  /** Whether the subject has the option `onHandlerError`. */
  readonly catchesErrors: boolean
  readonly place: string
  /** They are made one after another, and none is awaited. */
  readonly calls: readonly Step[]
  /** How the handler then ends, if the place is one. */
  readonly ending: Ending
  readonly later?: { readonly afterMs: number; readonly calls: readonly Step[] } | undefined
  readonly end: 'leave' | 'close'
}

const CALL_NAMES = Object.keys(CALLS)
const PLACE_NAMES = Object.keys(PLACES)

/** Successive turns go through every combination of the settings. */
function scenario(place: string, thread: boolean, calls: readonly Step[], turn: number): Scenario {
  const seed = 1 + turn + PLACE_NAMES.indexOf(place)
  const ending = Object.keys(ENDINGS)[seed % 4] as Ending
  const [catchesErrors, closes, unref] = [4, 8, 16].map((bit) => (seed & bit) !== 0)
  return { seed, thread, unref, catchesErrors, place, calls, ending, end: closes ? 'close' : 'leave' }
}

function rotated<Item>(items: readonly Item[], by: number): Item[] {
  return items.map((_, index) => items[(index + by) % items.length])
}

/** One cell of the matrix, inline and with the thread: the call twice at once, and then with each abort at once. */
export function cell(place: string, call: string): Scenario[] {
  const turn = CALL_NAMES.indexOf(call)
  const aborted = rotated(ABORTS, PLACE_NAMES.indexOf(place)).map((abort) => ({ call, abort }))
  const lists = [[{ call }, { call }], ...(CALLS[call].takesSignal ? [aborted] : [])]
  return lists.flatMap((calls) => [false, true].map((thread) => scenario(place, thread, calls, turn)))
}

/**
 * Every small call twice in one go, the second time with a signal. Those that end something come last. `first` may
 * name one to make before all others.
 */
function burst(place: string, thread: boolean, first: string | undefined): Scenario {
  const turn = PLACE_NAMES.indexOf(place)
  const small = CALL_NAMES.filter((call) => !CALLS[call].isLarge)
  const lasting = small.filter((call) => CALLS[call].ends === undefined)
  const ending = small.filter((call) => CALLS[call].ends === 'handle' || (first && CALLS[call].ends === 'cluster'))
  const calls = [...rotated(lasting, turn), ...ending].flatMap((call, index) => [
    { call },
    { call, abort: ABORTS[(turn + index) % ABORTS.length] },
  ])
  return scenario(place, thread, first ? [{ call: first }, ...calls] : calls, Number(thread) + (first ? 2 : 0))
}

const FIRST_CALLS = [undefined, 'Cluster.leave', 'Cluster.close'] as const

/** A place's bursts: in a running member, right after leave() and right after close(), inline and with the thread. */
export function bursts(place: string): Scenario[] {
  return FIRST_CALLS.flatMap((first) => [false, true].map((thread) => burst(place, thread, first)))
}

/** One burst of each place. The kinds take turns, so that each occurs in many states, handlers and callbacks. */
export function sample(): Scenario[] {
  return PLACE_NAMES.map((place, turn) => rotated(bursts(place), turn)[0])
}

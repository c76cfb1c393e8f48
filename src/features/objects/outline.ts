/** Looks into a state, as far as that is cheap and has no effect. */
import { types } from 'node:util'
import { isPlainObject } from '../../input/realm.ts'

const MOST_VALUES = 10_000

export interface Outline {
  /** Keys, values and separators. */
  readonly values: readonly unknown[]
  readonly cost: number
}

/** An object within a state, or the state itself. */
export interface Part {
  readonly value: object
  readonly parent: Part | undefined
  /** A field, an index or the key of a `Map`. */
  readonly key: unknown
}

/** The first values, breadth first. It does not look into bytes, nor by default into instances, which may keep caches. */
export function outline(
  state: object,
  { opensInstances = false }: { readonly opensInstances?: boolean } = {},
): Outline {
  const values: unknown[] = [state]
  const seen = new Set<object>()
  let mostKeys = 0
  for (let index = 0; index < values.length && values.length < MOST_VALUES; index++) {
    const value = values[index]
    if (typeof value !== 'object' || value === null || seen.has(value)) continue
    seen.add(value)
    if (isPlainObject(value)) {
      const keys = Object.keys(value)
      mostKeys = Math.max(mostKeys, keys.length)
      for (const key of keys) if (values.push(key, fieldOf(value, key)) > MOST_VALUES) break
    } else if (Array.isArray(value) || types.isSet(value)) {
      for (const item of value) if (values.push(item) > MOST_VALUES) break
    } else if (types.isMap(value)) {
      for (const [key, item] of value) if (values.push(key, item) > MOST_VALUES) break
    } else if (types.isDate(value)) values.push(value.getTime())
    else if (opensInstances && !ArrayBuffer.isView(value)) {
      for (const key of Reflect.ownKeys(value)) if (values.push(key, fieldOf(value, key)) > MOST_VALUES) break
    }
    // So that a move between neighbours shows.
    values.push(undefined)
  }
  // All keys of a large dictionary are listed, although few are used.
  return { values, cost: Math.max(values.length, mostKeys) }
}

export function isSame({ values }: Outline, other: Outline): boolean {
  return values.length === other.values.length && values.every((value, at) => Object.is(value, other.values[at]))
}

/** Whether it has reached the end of its state. */
export function isComplete({ values }: Outline): boolean {
  return values.length < MOST_VALUES
}

/** Whether the outline shows all of its state, apart from bytes. An instance may have private fields. */
export function isWhole(shown: Outline): boolean {
  const isShown = (value: unknown): boolean =>
    typeof value !== 'object' ||
    value === null ||
    isContainer(value) ||
    types.isDate(value) ||
    ArrayBuffer.isView(value)
  return isComplete(shown) && shown.values.every(isShown)
}

export function isContainer(value: unknown): value is object {
  return isPlainObject(value) || Array.isArray(value) || types.isSet(value) || types.isMap(value)
}

/** The objects of an outline, each with the way to it. */
export function partsOf(state: object): readonly Part[] {
  const parts: Part[] = [{ value: state, parent: undefined, key: undefined }]
  const seen = new Set<unknown>([state])
  let left = MOST_VALUES
  for (const parent of parts) {
    for (const [key, value] of entriesOf(parent.value)) {
      if (left-- === 0) return parts
      if (typeof value !== 'object' || value === null || seen.has(value)) continue
      seen.add(value)
      parts.push({ value, parent, key })
    }
  }
  return parts
}

/** What another state has in the place of that part. */
export function valueAt(state: object, part: Part): unknown {
  return keysTo(part).reduce((value: unknown, key) => {
    if (types.isMap(value)) return value.get(key)
    return isContainer(value) && isField(key) ? fieldOf(value, key) : undefined
  }, state)
}

/** Such as `state.players.0`. */
export function pathOf(part: Part): string {
  return ['state', ...keysTo(part).map((key) => (isField(key) ? key : '…'))].join('.')
}

function keysTo(part: Part): readonly unknown[] {
  const keys: unknown[] = []
  for (let step = part; step.parent !== undefined; step = step.parent) keys.push(step.key)
  return keys.toReversed()
}

function entriesOf(value: object): Iterable<readonly [unknown, unknown]> {
  if (Array.isArray(value) || types.isSet(value) || types.isMap(value)) return value.entries()
  return isPlainObject(value) ? Iterator.from(Object.keys(value)).map((key) => [key, fieldOf(value, key)] as const) : []
}

function isField(key: unknown): key is string | number {
  return typeof key === 'string' || typeof key === 'number'
}

/** A getter may return something new each time. */
function fieldOf(value: object, key: PropertyKey): unknown {
  return Object.getOwnPropertyDescriptor(value, key)?.value
}

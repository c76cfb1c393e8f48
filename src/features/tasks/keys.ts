/** Hosts exchange only the IDs of their keys, so a key may have any length, and its text stays on its host. */
import { hash } from 'node:crypto'
import { firstWhere } from '../../protocol/tools/lists.ts'
import type { TaskKey } from './types.ts'

export const KEYS_LIMIT = 65_536

/** 53 bits of a hash. Keys with the same ID run together. */
export type Id = number

/** Ascending, without duplicates. */
export type Ids = Float64Array

/** A computation that yields often, so that it can run in slices. */
export type Job<Result> = Generator<undefined, Result, undefined>

/** A job yields after so many of its cheapest steps. */
export const STEPS = 256

/** What a host has set. */
export interface KeyList {
  readonly ids: Ids
  /** Never 0. */
  readonly digest: number
}

/** What a host has declared, oldest first. */
export interface Holdings {
  /** A serial of its host. 0 until that has had a key. */
  readonly version: number
  /** The IDs that it claims or runs. One that it has lent is negated. */
  readonly entries: readonly number[]
}

export const NO_HOLDINGS: Holdings = { version: 0, entries: [] }

export interface OwnKeys {
  readonly list: KeyList
  readonly byId: ReadonlyMap<Id, readonly TaskKey[]>
  /** Key: the key as text. */
  readonly ids: ReadonlyMap<string, Id>
}

export const NO_KEYS: KeyList = listOf(new Float64Array(0))

/** With the name, the same key of different tasks goes to different hosts. */
export function idOf(name: string, key: TaskKey): Id {
  const text = `${name}\n${key}`
  // In UTF-8, all halves of surrogate pairs are alike.
  return numberOf(text.isWellFormed() ? text : Buffer.from(text, 'utf16le'))
}

export function listOf(ids: Ids): KeyList {
  return { ids, digest: numberOf(bytesOf(ids)) || 1 }
}

export function* ownKeysOf(name: string, keys: readonly TaskKey[], before: OwnKeys | undefined): Job<OwnKeys> {
  const ids = new Map<string, Id>()
  const byId = new Map<Id, readonly TaskKey[]>()
  for (const [index, key] of keys.entries()) {
    if (index % STEPS === STEPS - 1) yield
    const text = String(key)
    if (ids.has(text)) continue
    const id = before?.ids.get(text) ?? idOf(name, text)
    ids.set(text, id)
    byId.set(id, byId.get(id)?.concat(key) ?? [key])
  }
  yield
  return { list: listOf(Float64Array.from(byId.keys()).sort()), byId, ids }
}

/** Or -1. */
export function indexIn(ids: Ids, id: Id): number {
  const index = firstWhere(ids, (other) => other >= id)
  return ids[index] === id ? index : -1
}

export function union(one: Ids, other: Ids): Ids {
  return merge(one, other, true)
}

/** The IDs that only one of the two has. Applied to either, they give the other. */
export function difference(one: Ids, other: Ids): Ids {
  return merge(one, other, false)
}

/** Big-endian doubles. */
export function bytesOf(...parts: readonly ArrayLike<number>[]): Uint8Array {
  const view = new DataView(new ArrayBuffer(8 * parts.reduce((count, { length }) => count + length, 0)))
  let offset = 0
  for (const part of parts)
    for (let index = 0; index < part.length; index++, offset += 8) view.setFloat64(offset, part[index] as number)
  return new Uint8Array(view.buffer)
}

function merge(one: Ids, other: Ids, keepsCommon: boolean): Ids {
  const merged = new Float64Array(one.length + other.length)
  let length = 0
  for (let left = 0, right = 0; left < one.length || right < other.length;) {
    const a = left < one.length ? (one[left] as Id) : Infinity
    const b = right < other.length ? (other[right] as Id) : Infinity
    if (a !== b || keepsCommon) merged[length++] = Math.min(a, b)
    if (a <= b) left++
    if (b <= a) right++
  }
  return merged.slice(0, length)
}

function numberOf(data: string | Uint8Array): number {
  const digits = hash('sha256', data, 'hex')
  return 2 * Number.parseInt(digits.slice(0, 13), 16) + (Number.parseInt(digits.charAt(13), 16) >> 3)
}

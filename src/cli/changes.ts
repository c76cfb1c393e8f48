/** What an update has changed, for `watch`. */
import { isDeepStrictEqual } from 'node:util'
import { escaped } from '../input/characters.ts'
import type { Member } from '../cluster/view/member.ts'

/** Such as `moved from 10.0.0.2:7390, load.cpu: 0.2 → 0.7, zone: (none) → "b"`. Safe to show on a terminal. */
export function changesText(previous: Member, member: Member): string {
  const moved = previous.address === member.address ? [] : [`moved from ${previous.address}`]
  return escaped([...moved, ...changes('', previous.metadata, member.metadata)].join(', '))
}

/** `path` is empty for the metadata as a whole. */
function changes(path: string, before: unknown, after: unknown): readonly string[] {
  if (isDeepStrictEqual(before, after)) return []
  const label = path || 'metadata'
  if (Array.isArray(before) && Array.isArray(after)) {
    if (before.length !== after.length) return [`${label}: ${resizedText(before, after)}`]
    return before.flatMap((item, index) => changes(`${label}[${index}]`, item, after[index]))
  }
  if (!isRecord(before) || !isRecord(after)) return [`${label}: ${valueText(before)} → ${valueText(after)}`]
  const [old, current] = [new Map(Object.entries(before)), new Map(Object.entries(after))]
  const keys = new Set([...old.keys(), ...current.keys()])
  return [...keys].flatMap((key) => changes(fieldPath(path, key), old.get(key), current.get(key)))
}

function isRecord(value: unknown): value is object {
  return Object.prototype.toString.call(value) === '[object Object]'
}

function fieldPath(path: string, key: string): string {
  const field = /^[\w-]+$/.test(key) ? key : JSON.stringify(key)
  return path === '' ? field : `${path}.${field}`
}

function valueText(value: unknown): string {
  return value === undefined ? '(none)' : JSON.stringify(value)
}

/** An ellipsis stands for the items that both arrays begin or end with. */
function resizedText(before: readonly unknown[], after: readonly unknown[]): string {
  const shortest = Math.min(before.length, after.length)
  let [head, tail] = [0, 0]
  while (head < shortest && isDeepStrictEqual(before[head], after[head])) head++
  while (head + tail < shortest && isDeepStrictEqual(before.at(-1 - tail), after.at(-1 - tail))) tail++
  const text = (items: readonly unknown[]): string => {
    const differing = items.slice(head, items.length - tail).map(valueText)
    if (differing.length === 0) return items.length === 0 ? '[]' : '[…]'
    return `[${head > 0 ? '…,' : ''}${differing.join()}${tail > 0 ? ',…' : ''}]`
  }
  return `${text(before)} → ${text(after)}`
}

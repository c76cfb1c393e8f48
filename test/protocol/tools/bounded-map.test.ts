import { describe, expect, it, vi } from 'vitest'
import { BoundedMap } from '../../../src/protocol/tools/bounded-map.ts'

describe('A bounded map', () => {
  it('evicts the oldest entry only beyond its limit, even if that entry was updated', () => {
    const map = new BoundedMap<string, number>(2).set('a', 1).set('b', 2).set('a', 3)
    expect([...map.values()]).toEqual([3, 2])
    expect([...map.set('c', 4).keys()]).toEqual(['b', 'c'])
  })

  it.each([
    ['getOrInsert', (map, key) => map.getOrInsert(key, key.toUpperCase())],
    ['getOrInsertComputed', (map, key) => map.getOrInsertComputed(key, (given) => given.toUpperCase())],
  ])('keeps its bound under %s', (_, insert) => {
    const onEvict = vi.fn()
    const map = new BoundedMap<string, string>(2, onEvict).set('a', 'old')
    expect(['a', 'b', 'c'].map((key) => insert(map, key))).toEqual(['old', 'B', 'C'])
    expect([...map.keys()]).toEqual(['b', 'c'])
    expect(onEvict.mock.calls).toEqual([['old', 'a']])
  })

  it('reports an eviction after the removal, and reports no other removal', () => {
    const onEvict = vi.fn((value: number, key: string): unknown => [value, key, [...map.keys()]])
    const map = new BoundedMap<string, number>(1, onEvict)
    map.set('a', 1).set('b', 2).delete('b')
    map.set('c', 3).clear()
    expect(onEvict.mock.results.map(({ value }) => value)).toEqual([[1, 'a', ['b']]])
  })
})

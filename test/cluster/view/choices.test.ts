import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { oldestOf, ownersOf, RollcallError, suspectsLast } from '../../../src/index.ts'

const named = (name: string): { readonly name: string } => ({ name })
const TEN = Array.from({ length: 10 }, (_, number) => named(`api-${number}`))
const KEYS = Array.from({ length: 20_000 }, (_, number) => `user:${number}`)
const ownerOf = (members: readonly { readonly name: string }[], key: string): string | undefined => ownersOf(members, key)[0]?.name

/** How many keys each member owns, as a share of all. */
function shares(members: readonly { readonly name: string }[], keys: readonly string[], weight?: (member: { readonly name: string }) => number): ReadonlyMap<string, number> {
  const counts = new Map(members.map(({ name }) => [name, 0]))
  for (const key of keys) {
    const [owner] = ownersOf(members, key, { weight })
    if (owner !== undefined) counts.set(owner.name, (counts.get(owner.name) ?? 0) + 1 / keys.length)
  }
  return counts
}

describe('The owners of a key', () => {
  const lists = fc.uniqueArray(fc.string({ minLength: 1, maxLength: 8 }), { minLength: 1, maxLength: 12 }).map((names) => names.map(named))

  it('are the same in whatever order the members are', async () => {
    await fc.assert(fc.property(lists, fc.string(), fc.integer({ min: 1, max: 5 }), (members, key, count) => {
      expect(ownersOf(members.toReversed(), key, { count })).toEqual(ownersOf(members, key, { count }))
    }))
  })

  it('are as many different members as were asked for, if there are so many', async () => {
    await fc.assert(fc.property(lists, fc.string(), fc.integer({ min: 1, max: 20 }), (members, key, count) => {
      const owners = ownersOf(members, key, { count })
      expect([owners.length, new Set(owners).size]).toEqual([Math.min(count, members.length), owners.length])
    }))
  })

  it('do not change when another member leaves', async () => {
    await fc.assert(fc.property(lists, fc.string(), (members, key) => {
      const [first, ...others] = ownersOf(members, key, { count: members.length })
      for (const gone of others) expect(ownersOf(members.filter((member) => member !== gone), key)).toEqual([first])
      expect(ownersOf(members.filter((member) => member !== first), key)).toEqual(others.slice(0, 1))
    }))
  })

  it('have equal parts of the keys, and equal parts of those of a member that leaves', () => {
    for (const share of shares(TEN, KEYS).values()) expect(Math.abs(share - 1 / 10)).toBeLessThan(0.01)
    const [gone, ...others] = TEN as [(typeof TEN)[0], ...typeof TEN]
    const orphans = KEYS.filter((key) => ownerOf(TEN, key) === gone.name)
    for (const share of shares(others, orphans).values()) expect(Math.abs(share - 1 / 9)).toBeLessThan(0.03)
  })

  it('have parts of the keys by their weights, and none without a weight', () => {
    const weight = ({ name }: { readonly name: string }): number => ({ 'api-0': 0, 'api-1': 4 })[name] ?? 1
    const parts = shares(TEN, KEYS, weight)
    expect(parts.get('api-0')).toBe(0)
    expect(Math.abs((parts.get('api-1') ?? 0) - 4 / 12)).toBeLessThan(0.02)
    expect(Math.abs((parts.get('api-2') ?? 0) - 1 / 12)).toBeLessThan(0.02)
  })

  it('stay the same in later versions: old and new processes run side by side', () => {
    expect(['user:1', 'user:2', 'ключ', ''].map((key) => ownersOf(TEN, key, { count: 3 }).map(({ name }) => name.slice(4)).join(' ')))
      .toEqual(['2 4 8', '0 4 3', '9 4 0', '9 8 0'])
  })

  it('are nobody in an empty list, and for options that make no sense an error', () => {
    expect(ownersOf([], 'a')).toEqual([])
    for (const options of [{ count: -1 }, { count: 1.5 }, { weight: () => -1 }, { weight: () => Number.NaN }]) expect(() => ownersOf(TEN, 'a', options)).toThrow(RollcallError)
  })
})

describe('The oldest member', () => {
  it('is the one that started first, and by name if several did', () => {
    const members = [{ name: 'c', startedAtMs: 5 }, { name: 'b', startedAtMs: 3 }, { name: 'a', startedAtMs: 3 }]
    expect([oldestOf(members)?.name, oldestOf(members.slice(0, 1))?.name, oldestOf([])]).toEqual(['a', 'c', undefined])
  })
})

describe('With suspects last', () => {
  it('members keep their order otherwise, and none is left out', () => {
    const members = (['a suspect', 'b alive', 'c suspect', 'd alive'] as const).map((text) => ({ name: text[0], state: text.slice(2) as 'alive' | 'suspect' }))
    expect(suspectsLast(members).map(({ name }) => name).join('')).toBe('bdac')
  })
})

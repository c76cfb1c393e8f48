import { describe, expect, it } from 'vitest'
import { removalLines, removalsOf } from '../../src/cli/removals.ts'

const removal = (name: string, ageMs: number, more = {}) => ({
  name,
  instance: name,
  cause: 'no-reply',
  accusers: [],
  ageMs,
  ...more,
})

function removals(seen: Record<string, object[]>) {
  const accounts = Object.entries(seen).map(([name, observations]) => ({
    name,
    instance: name,
    address: '',
    observations: observations.map((observation) => ({ ...observation, seenBy: name })),
  }))
  return removalsOf({ accounts, listed: [], failed: [], silent: [], vacant: [] })
}

describe('Recent removals', () => {
  it('have each removal of the last hour once, newest first, also of a member that has returned', () => {
    const returned = { afterMs: 4100, isSameProcess: true }
    const seen = [removal('x', 61_300, { returned }), removal('x', 7700), removal('y', 3_600_001)]
    expect(removals({ a: seen, b: seen })).toEqual([
      { name: 'x', cause: 'no-reply', ageMs: 7700 },
      { name: 'x', cause: 'no-reply', ageMs: 61_300, returnedAfterMs: 4100 },
    ])
  })

  it('omit those that only a member made that was cut off itself', () => {
    const returned = { afterMs: 20_000, isSameProcess: true }
    const ofC = [removal('c', 50_000, { returned })]
    const byC = [removal('a', 47_000, { returned }), removal('b', 44_000, { returned }), removal('d', 900)]
    expect(removals({ a: ofC, b: ofC, c: byC }).map(({ name }) => name)).toEqual(['d', 'c'])
  })

  it('have a header, and put an outcome below its row only if it does not fit', () => {
    const shown = [
      { name: 'api-1', address: '10.0.0.1:7390', cause: 'port-closed', ageMs: 5000, returnedAfterMs: 2000 },
      { name: 'db', address: '10.0.0.12:7390', cause: 'no-reply', ageMs: 62_000, removedBy: ['api-1', 'api-2'] },
    ]
    expect(removalLines(shown, 80).slice(2)).toEqual([
      'name   address         when      cause',
      'api-1  10.0.0.1:7390   5 s ago   killed or firewalled  returned after 2 s',
      'db     10.0.0.12:7390  62 s ago  no-reply',
      '  still runs; removed by api-1 and api-2',
    ])
  })

  it('show a failure that fifty graceful leaves have followed', () => {
    const leaves = Array.from({ length: 50 }, (_, index) => removal(`m${index}`, index, { cause: 'left' }))
    const lines = removalLines(removals({ a: [...leaves, removal('x', 62_000)] }), 80)
    expect(lines.slice(-2)).toEqual([expect.stringMatching(/^x +62 s ago +no-reply$/), 'and 41 others'])
  })
})

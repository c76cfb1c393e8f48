import { expect, it } from 'vitest'
import { endProblems, leaseProblems, memoryTrend, type Snapshot } from './reports.ts'

it('The soak finds two holders, a falling token and a vacant lease', () => {
  const first = { token: 1, fromMs: 0, untilMs: 10 }
  expect(leaseProblems([{ token: 2, fromMs: 11, untilMs: 20 }, first])).toEqual([])
  expect(leaseProblems([first, { token: 2, fromMs: 9, untilMs: 20 }])).toEqual([
    expect.stringContaining('two lease holders'),
  ])
  expect(leaseProblems([first, { token: 1, fromMs: 11, untilMs: 20 }])).toEqual(['the token went from 1 to 1'])
  expect(leaseProblems([])).toHaveLength(1)
})

it('The soak finds a silent loss at the end, and differing presence', () => {
  const problems = (change: Partial<Snapshot>, killed: string[] = []) =>
    endProblems(
      new Map([
        ['a', { instance: 'A', published: 5, presence: ['x'], subscriptions: {} } as Snapshot],
        [
          'b',
          {
            instance: 'B',
            published: 0,
            presence: ['x'],
            subscriptions: { A: { last: 5, hasGap: false } },
            ...change,
          } as Snapshot,
        ],
      ]),
      killed,
    )
  expect([problems({}), problems({ subscriptions: { A: { last: 4, hasGap: true } } })]).toEqual([[], []])
  expect(problems({ subscriptions: { A: { last: 4, hasGap: false } } })).toEqual([
    'b lacks messages 5 to 5 of a, without a gap',
  ])
  expect(problems({}, ['A'])).toEqual([expect.stringContaining('no gap after')])
  expect(problems({ presence: ['y'] })).toEqual([expect.stringContaining('presence of b')])
})

it('The soak compares memory after the warm-up with that at the end', () => {
  expect(memoryTrend([1, 1, 5, 7, 9, 9, 9, 9, 10, 12])).toEqual([6, 11])
})

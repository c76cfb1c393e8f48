import { expect, it } from 'vitest'
import { TransitionLog, TRANSITIONS_KEPT } from '../../../sim/checks/transition-log.ts'
import { claimOf, History } from './history.ts'

/** Two observers, and the lines that a failure at the latest transition would show. */
function logged() {
  const log = new TransitionLog()
  let last
  const history = new History({ name: 'story', take: (transition) => log.add((last = transition)) })
  return { a: history.member('a'), b: history.member('b'), lines: () => log.linesLike(last) }
}

const incarnations = (lines) => lines.map((line) => Number(/.*alive (\d+)/.exec(line)[1]))

it('shows the last twelve changes of one observer about one name', () => {
  const { a, b, lines } = logged()
  for (let incarnation = 1; incarnation <= 15; incarnation++) {
    b.holds(claimOf('c', 'alive', 100 + incarnation))
    a.holds(claimOf('d', 'alive', 200 + incarnation)).holds(claimOf('c', 'alive', incarnation))
  }
  expect(incarnations(lines())).toEqual([4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15])
})

it('leaves out stale updates', () => {
  const { a, lines } = logged()
  a.joins('c', 5)
  const before = lines()
  a.life.heard(claimOf('c', 'alive', 1), true)
  expect(lines()).toEqual(before)
})

it('forgets the oldest changes of the whole run', () => {
  const { a, b, lines } = logged()
  a.holds(claimOf('c', 'alive', 1)).holds(claimOf('c', 'alive', 2))
  const other = claimOf('d', 'alive', 1)
  for (let count = 0; count < TRANSITIONS_KEPT - 2; count++) b.holds(other)
  a.holds(claimOf('c', 'alive', 3))
  expect(incarnations(lines())).toEqual([2, 3])
})

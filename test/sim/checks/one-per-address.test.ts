import { expect, it } from 'vitest'
import { onePerAddressChecker } from '../../../sim/checks/one-per-address.ts'
import { History, memberOf } from './history.ts'

/** In a history, all members have one address. */
function restart({ overlaps = false } = {}) {
  const history = new History(onePerAddressChecker())
  const observer = history.member('a')
  history.member('old').joins('old', 1).running = overlaps
  history.member('new').joins('new', 2)
  return { observer, found: history.found }
}

it('passes if the old process leaves first', () => {
  const { observer, found } = restart()
  observer.tells('join', memberOf('old')).tells('leave', memberOf('old'), 'failed').tells('join', memberOf('new'))
  expect(found).toEqual([])
})

it.each([
  ['old', 'new', 'predecessor'],
  ['new', 'old', 'successor'],
])('fails if %s is listed when %s joins', (first, second, relation) => {
  const { observer, found } = restart()
  observer.tells('join', memberOf(first)).tells('join', memberOf(second))
  expect(found).toEqual([`it joins at 10.0.0.1:7390 while ${first}, its ${relation} there, is listed`])
})

it('does not judge two that ran at the same time', () => {
  const { observer, found } = restart({ overlaps: true })
  observer.tells('join', memberOf('old')).tells('join', memberOf('new'))
  expect(found).toEqual([])
})

import { expect, it } from 'vitest'
import { PARTIAL_FAULTS, scoreOf } from './faults.ts'

const { outage, flaky, slow, none } = PARTIAL_FAULTS

/** A digit is a request that this backend answered, and a dash one that the router rejected. */
function outcomes(text, atMs = 0) {
  return text
    .split('')
    .map((mark) => ({ atMs, chance: 0.5, backend: mark === '-' ? undefined : Number(mark), isLost: mark === '-' }))
}

it('judges a fault by its lost requests, or by the share of the slow backend', () => {
  expect(scoreOf(flaky, outcomes('012-'))).toEqual({ figure: 25, lost: 25 })
  expect(scoreOf(slow, outcomes('0111'))).toEqual({ figure: 25, lost: 0 })
})

it('takes the largest share only after an outage, among the requests that reached a backend', () => {
  const all = [...outcomes('00000', 34_999), ...outcomes('01333-----', 35_000)]
  expect(scoreOf(outage, all)).toEqual({ figure: 60, lost: 50 })
})

it('counts a backend as out of use while 15 requests in a row go to others', () => {
  expect(scoreOf(none, outcomes('01234'.repeat(4))).figure).toBe(0)
  expect(scoreOf(none, outcomes('1234'.repeat(5))).figure).toBe(20)
  expect(scoreOf(none, outcomes('12340123412341234123')).figure).toBe(15)
})

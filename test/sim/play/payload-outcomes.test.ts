import { expect, it } from 'vitest'
import { combinedPayloads, failingPayloads, PayloadTally } from '../../../sim/play/payload-outcomes.ts'

function run(failed, succeeded = []) {
  const tally = new PayloadTally()
  for (const payload of failed) tally.addFailure(JSON.stringify(payload), new Error('status 404'))
  for (const payload of succeeded) tally.addSuccess(JSON.stringify(payload))
  return tally.outcomes
}

const times = (length, make) => Array.from({ length }, (_, index) => make(index))
const summary = (...runs) =>
  failingPayloads(runs.reduce(combinedPayloads), { made: 1000, succeeded: 900 }, 1).map(
    (line) => line.split(' succeeded')[0],
  )

it('counts from ten failures in all runs, unless one call has succeeded', () => {
  const five = run(times(5, () => 'put'))
  expect(summary(five)).toEqual([])
  expect(summary(five, undefined, five)).toEqual(['none of 10 calls with "put"'])
  expect(summary(five, run([], ['put']), five, five)).toEqual([])
})

it('needs more failures where most calls fail', () => {
  const found = (count) => failingPayloads(run(times(count, () => 'put')), { made: 500, succeeded: 100 }, 1).length
  expect([12, 40].map(found)).toEqual([0, 1])
})

it.each([
  [3, 21],
  [5, 38],
])('allows that only one of %i hosts accepts a payload, and so needs %i failures', (hosts, least) => {
  const found = (count) =>
    failingPayloads(
      run(
        times(count, () => 'put'),
        ['get'],
      ),
      { made: 100 + count, succeeded: 100 },
      hosts,
    ).length
  expect([least - 1, least].map(found)).toEqual([0, 1])
})

it('counts generated payloads together', () => {
  const outcomes = run(
    times(12, (key) => ({ put: `k${key}` })),
    [{ get: 'k1' }],
  )
  expect(summary(outcomes)).toEqual(['none of 12 calls with a payload like {"put":"k0"}'])
})

it('finds a payload that differs from a working one only in a number', () => {
  expect(
    summary(
      run(
        times(10, () => '/v2'),
        ['/v1'],
      ),
    ),
  ).toEqual(['none of 10 calls with "/v2"'])
})

it('stays small, forgets no success, and does not depend on the order of the runs', () => {
  const keys = times(400, (key) => `${'x'.repeat(200)} ${key}`)
  const failing = run([...keys, 'put'])
  const runs = [run([], keys.slice(0, 300)), ...times(10, () => failing), run([], keys.slice(300))]
  const all = runs.reduce(combinedPayloads)
  expect(runs.reduceRight(combinedPayloads)).toEqual(all)
  expect(JSON.stringify(all).length).toBeLessThan(8000)
  expect(summary(all)).toEqual([expect.stringMatching(/^none of 10 calls .*"put"$/)])
})

import { expect, it } from 'vitest'
import { Traffic } from './traffic.ts'

function sampled(...counters) {
  const traffic = new Traffic()
  counters.forEach((packets, index) => traffic.add(13 + index * 1250, packets))
  return traffic
}

it('Less than a window of silence is not quiet', () => {
  expect(sampled(0, 0, 0, 0).quietSince(3, 0)).toBeUndefined()
})

it('Traffic is quiet once a burst has left the window', () => {
  expect(sampled(0, 90, 92, 95, 97).quietSince(3, 0)).toBeUndefined()
  const traffic = sampled(0, 90, 92, 95, 97, 100)
  expect([traffic.rate, traffic.quietSince(3, 0)]).toEqual([2, 1263])
})

it('The lull before a failure is detected is not quiet', () => {
  expect(sampled(0, 2, 4, 6, 8).quietSince(3, 14)).toBeUndefined()
})

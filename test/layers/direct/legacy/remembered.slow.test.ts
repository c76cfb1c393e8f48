import { expect, it } from 'vitest'
import { Remembered, REMEMBERED_LIMIT, RETRANSMITTED_MS } from '../../../../src/layers/direct/legacy/remembered.ts'

const request = (instance, number) => ({ asker: { name: instance, instance }, number, toAll: false })
const REPLY = Uint8Array.of(1)

it('An open request outlasts any number of sends and answered requests', () => {
  const remembered = new Remembered()
  remembered.add(request('a', 0), true, 0)
  for (let number = 1; number < REMEMBERED_LIMIT + 10; number++) {
    remembered.add(request('a', 2 * number), false, 0)
    expect(remembered.add(request('a', 2 * number + 1), true, 0)).toBe(true)
    remembered.answer(request('a', 2 * number + 1), REPLY, 0)
  }
  expect([0, 2, 3].map((number) => remembered.isRepeat(request('a', number), 0))).toEqual([true, false, false])
})

it('After churn, replies to departed instances are evicted before those to a busy one', () => {
  const remembered = new Remembered()
  for (let index = 0; index < REMEMBERED_LIMIT; index++) remembered.answer(request(`gone-${index}`, 1), REPLY, 0)
  for (let number = 0; number < 50; number++) remembered.answer(request('a', number), REPLY, RETRANSMITTED_MS)
  expect(remembered.answerTo(request('a', 0), RETRANSMITTED_MS)).toBe(REPLY)
})

it('At the limit, the busy instance is refused until one of its requests is no longer retransmitted', () => {
  const remembered = new Remembered()
  for (let number = 1; number <= REMEMBERED_LIMIT; number++) remembered.add(request('a', number), true, 0)
  expect(['a', 'b'].map((instance) => remembered.add(request(instance, 0), true, 0))).toEqual([false, true])
  remembered.isRepeat(request('a', 1), 1000)
  expect(remembered.add(request('a', 0), true, RETRANSMITTED_MS)).toBe(true)
  expect([1, 2].map((number) => remembered.isRepeat(request('a', number), RETRANSMITTED_MS))).toEqual([true, false])
})

import { afterEach, expect, it, vi } from 'vitest'
import { Requests } from '../../../src/features/socket-io/requests.ts'

afterEach(() => vi.useRealTimers().restoreAllMocks())

it.each([
  ['just before the timeout', 0, [[0]]],
  ['only later after a stall, and does not count it as missing', 6137, []],
])('stops waiting for a member that may run no server %s', async (_title, stallMs, early) => {
  vi.useFakeTimers()
  const onEnd = vi.fn()
  new Requests(() => {}).add({ timeoutMs: 730, onResponse: () => true, onEnd }, [], ['worker'])
  if (stallMs > 0) vi.spyOn(performance, 'now').mockReturnValue(performance.now() + stallMs)
  await vi.advanceTimersByTimeAsync(729)
  expect(onEnd.mock.calls).toEqual(early)
  await vi.advanceTimersByTimeAsync(733)
  expect(onEnd.mock.calls).toEqual([[0]])
})

it.each([
  [true, 0],
  [false, 1],
])('extends a request once after a stall (answered: %s)', async (isAnswered, missing) => {
  vi.useFakeTimers()
  const onEnd = vi.fn()
  const requests = new Requests(() => {})
  const requestId = requests.add({ timeoutMs: 730, onResponse: () => true, onEnd }, ['a'])
  vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 6137)
  await vi.advanceTimersByTimeAsync(731)
  expect(onEnd).not.toHaveBeenCalled()
  if (isAnswered) requests.onResponse(0, { requestId }, 'a')
  await vi.advanceTimersByTimeAsync(730)
  expect(onEnd.mock.calls).toEqual([[missing]])
})

import { afterEach, expect, it, vi } from 'vitest'
import { Requests } from '../../src/adapters/requests.ts'

afterEach(() => vi.useRealTimers().restoreAllMocks())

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

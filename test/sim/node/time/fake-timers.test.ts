import { afterEach, expect, it, vi } from 'vitest'
import { answersNode, hosts } from '../hosts.ts'

answersNode()

afterEach(() => {
  vi.useRealTimers()
  vi.restoreAllMocks()
})

it.each([
  ['timers', () => vi.useFakeTimers()],
  ['a date', () => vi.setSystemTime(0)],
])('refuses %s faked between two runs', async (_, fake) => {
  const sim = hosts({ a: () => {} })
  await sim.run(10)
  fake()
  await expect(sim.run(10)).rejects.toMatchObject({ code: 'SIMULATION_NODE' })
})

it('accepts a spy on a timer', async () => {
  const spy = vi.spyOn(globalThis, 'setTimeout')
  const fired = vi.fn()
  await hosts({ a: () => setTimeout(fired, 5000) }).run(6000)
  expect(spy).toHaveBeenCalled()
  expect(fired).toHaveBeenCalledOnce()
})

import { afterEach, expect, it, vi } from 'vitest'
import { play } from '../../../sim/index.ts'
import { Settling } from '../../../sim/kernel/settle.ts'

afterEach(() => vi.restoreAllMocks())

it('counts what each host sends without waiting for promises after each datagram', async () => {
  const waits = vi.spyOn(Settling.prototype, 'settleIfNeeded')
  const { sent, stats } = await play({ seed: 1, members: 2, steps: [] })
  expect(sent.m0.packets + sent.m1.packets).toBe(stats.network.sent)
  expect(waits.mock.calls.length).toBeLessThan(stats.network.sent / 2)
})

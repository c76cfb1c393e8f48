import { expect, it } from 'vitest'
import { Cluster } from '../../src/api/cluster.ts'
import { FakeSurroundings } from '../cluster/fakes.ts'

it('notices a stall that begins while the engine handles its wake-up', async () => {
  const surroundings = new FakeSurroundings()
  const cluster = new Cluster({ name: 'a', host: '10.0.0.9' }, surroundings)
  await cluster.start()
  const fireNext = () => {
    const [timer] = surroundings.timers.filter(({ state }) => state === 'armed').sort((a, b) => a.dueMs - b.dueMs)
    surroundings.nowMs = Math.max(surroundings.nowMs, timer.dueMs)
    timer.fire()
  }
  while (surroundings.nowMs < 5000) fireNext()

  // The driver asks this after the engine's duties, and before it sets the next timer.
  const [transport] = surroundings.transports
  transport.waits = () => {
    delete transport.waits
    surroundings.nowMs += 9100
    return false
  }
  while (surroundings.nowMs < 16_000) fireNext()

  expect(cluster.history()).toMatchObject([{ cause: 'stalled', forMs: expect.toSatisfy((ms) => ms > 8000) }])
  await cluster.close()
})

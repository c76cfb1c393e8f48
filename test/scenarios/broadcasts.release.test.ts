import { describe, expect, it } from 'vitest'
import { broadcastFor, fullSize, KEYINGS, received, recording } from './broadcasting.ts'

const RATES = [
  [200, 'short', undefined],
  [25, 'full-size', fullSize],
] as const

describe.each(KEYINGS)('Broadcasts at the documented rate, %s', (_, keying) => {
  it.each(RATES)(
    'all arrive once after a partition of a minute: %i %s ones a second',
    async (perSecond, _size, dataOf) => {
      const sim = await recording(keying, { members: 3, network: { loss: 0.05 } })
      sim.partition(['m2'])
      const during = await broadcastFor(sim, 60_000, ['m0', 'm1'], perSecond, dataOf, 100)
      sim.heal()
      const count =
        during +
        (await broadcastFor(sim, 10_000, ['m0', 'm1'], perSecond, (index) => (dataOf ?? Number)(during + index), 100))
      await sim.run(20_000)
      expect(received(sim, 'm2')).toEqual([count, count])
      expect(sim.service('m2').warnings).toEqual([])
    },
  )

  it.each(RATES)('do not starve the probes of a busy member: %i %s ones a second', async (perSecond, _size, dataOf) => {
    const sim = await recording(keying, { members: 8 })
    // 32 datagrams take 250 ms.
    sim.busy('m7', 30_000, { lateMs: 50, datagramMs: 8 })
    const count = await broadcastFor(sim, 10_000, ['m0', 'm1'], perSecond, dataOf)
    await sim.run(2000)
    expect(sim.service('m0').suspected).toEqual([])
    expect(received(sim, 'm7')).toEqual([count, count])
  })
})

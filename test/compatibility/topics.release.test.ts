import { expect, it } from 'vitest'
import { KEYS, range } from '../layers/topics/support.ts'
import { Fleet } from './fleet.ts'
import { LIMIT } from './releases.ts'

it.each(KEYS)(
  'Topics work beside members of 0.2, which get no topic traffic and cause no gap, %s',
  LIMIT,
  async (_title, options) => {
    const fleet = new Fleet(options)
    const old = await fleet.start('old', '0.2')
    const subscriber = await fleet.start('subscriber', 'current')
    await subscriber.run(({ cluster, state }) => {
      const log = (state.log = [])
      cluster
        .topic('t')
        .on('gap', () => log.push('gap'))
        .subscribe((data) => log.push(data))
    })
    const publisher = await fleet.start('publisher', 'current')
    await publisher.run(async ({ cluster }, values) => {
      for (const value of values) await cluster.topic('t').publish(value)
      await cluster.leave({ timeoutMs: 30_000 })
    }, range(1000))
    await fleet.stop(publisher)

    const seen = await old.run(({ cluster, leaves }) => ({ leaves, dropped: cluster.stats().received.dropped }))
    expect(seen.leaves).toEqual([{ name: 'publisher', reason: 'left' }])
    expect(Object.entries(seen.dropped).filter(([, count]) => count !== 0)).toEqual([])
    await fleet.stop(old, 'kill')
    expect(await subscriber.run(({ state }) => state.log)).toEqual(range(1000))
  },
)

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

it.each([
  ['0.3', 'current', 'after publishing'],
  ['current', '0.3', 'after publishing'],
  ['thread', 'current', 'and publishes in an exit handler'],
] as const)('A member (%s) causes a gap in %s if it exits %s', LIMIT, async (version, subscriberVersion, how) => {
  const fleet = new Fleet({})
  const subscriber = await fleet.start('subscriber', subscriberVersion)
  await subscriber.run(({ cluster, state }) => {
    const topic = cluster.topic('t')
    state.gap = new Promise((resolve) => topic.once('gap', ({ from }) => resolve(from.name)))
    topic.subscribe(() => {})
  })
  const thread = version === 'thread'
  const worker = await fleet.start('worker', thread ? 'current' : version, { thread })
  await subscriber.run(({ cluster }) => cluster.waitFor('worker').then(() => {}))
  await worker.run(({ cluster }, when) => {
    const publish = () => void cluster.topic('t').publish(1)
    if (when === 'after publishing') publish()
    else process.on('exit', publish)
    setTimeout(() => process.exit(), 50)
  }, how)
  expect(await subscriber.run(({ state }) => state.gap)).toBe('worker')
  expect(await subscriber.run(({ cluster }) => cluster.departed().map(({ saidSo }) => saidSo))).toEqual([true])
})

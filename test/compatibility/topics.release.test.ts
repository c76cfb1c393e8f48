import { expect, it } from 'vitest'
import { Fleet } from './fleet.ts'
import { LAST_RELEASE, LIMIT } from './releases.ts'

it.each([
  [LAST_RELEASE, 'current', 'after publishing'],
  ['current', LAST_RELEASE, 'after publishing'],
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

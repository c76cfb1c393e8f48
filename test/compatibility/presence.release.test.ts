import { expect, it } from 'vitest'
import { KEYS } from '../layers/topics/support.ts'
import { Fleet } from './fleet.ts'
import { LIMIT } from './releases.ts'

it.each(KEYS)(
  'Presence works beside members of 0.2, which get none of its traffic, %s',
  LIMIT,
  async (_title, options) => {
    const fleet = new Fleet(options)
    const old = await fleet.start('old', '0.2')
    const owner = await fleet.start('owner', 'current')
    await owner.run(({ cluster }) => cluster.presence.set('online/ada', 7))
    const reader = await fleet.start('reader', 'current')
    expect(
      await reader.run(async ({ cluster: { presence } }) => {
        if (presence.find().length === 0) await new Promise((resolve) => presence.once('change', resolve))
        return presence.find().map(({ member, key, value }) => [member.name, key, value])
      }),
    ).toEqual([['owner', 'online/ada', 7]])
    expect(await old.run(({ cluster }) => Object.values(cluster.stats().received.dropped).filter(Boolean))).toEqual([])
    await fleet.stop(owner, 'kill')
    expect(await reader.run(({ cluster }) => cluster.presence.find())).toEqual([])
  },
)

it.each(KEYS)('synced() resolves beside full and empty members of 0.3, and 0.2, %s', LIMIT, async (_title, options) => {
  const fleet = new Fleet(options)
  await fleet.start('oldest', '0.2')
  const empty = await fleet.start('empty', '0.3')
  const full = await fleet.start('full', '0.3')
  await full.run(({ cluster }) => {
    for (let index = 0; index < 20_000; index++) cluster.presence.set(`online/${index}`, index)
  })
  const reader = await fleet.start('reader', 'current')
  expect(
    await reader.run(async ({ cluster }) => {
      await cluster.waitFor(4)
      await cluster.presence.synced({ timeoutMs: 20_000 })
      return cluster.presence.find().length
    }),
  ).toBe(20_000)
  expect(await empty.run(({ cluster }) => cluster.stats().presence.rejected)).toBe(0)
})

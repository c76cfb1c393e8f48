/** Presence without network faults. The other guarantees are in test/features/presence. */
import { expect, it, onTestFinished } from 'vitest'
import { KEYS, range } from '../features/topics/support.ts'
import { type ContractDriver, next, stage } from './world.ts'

const PATIENT = { probeIntervalMs: 1000, probeTimeoutMs: 500, suspicionFactor: 4 }

export function presenceContract(driver: ContractDriver): void {
  it.each(KEYS)(
    `Presence over ${driver.title} lasts from before start() until just before leave, %s`,
    async (_title, keys) => {
      const world = driver.open()
      onTestFinished(() => world.end())
      const b = world.make({ name: 'b', ...PATIENT, ...keys })
      const change = () => new Promise((resolve) => b.presence.once('change', resolve))
      await world.settle(b.start())
      const a = world.make({ name: 'a', seeds: [b.self.address], ...PATIENT, ...keys })
      for (const index of range(1000)) a.presence.set(`online/${index}`, { index })
      await world.settle(Promise.all([change(), a.start()]))
      expect([...b.presence.of('a')]).toEqual([...a.presence.of('a')])

      a.presence.delete('online/7')
      expect(await world.settle(change())).toMatchObject({ member: { name: 'a' }, changed: [], deleted: ['online/7'] })

      const log = []
      b.presence.on('change', ({ deleted }) => log.push(deleted.length))
      b.on('leave', () => log.push(b.presence.find(), b.stats().presence.heldBytes))
      await world.settle(Promise.all([next(b, 'leave', 'a'), a.leave()]))
      expect(log).toEqual([999, [], 0])
    },
  )

  function open() {
    const world = driver.open()
    onTestFinished(() => world.end())
    const until = (cluster, holds) =>
      world.settle(
        new Promise<void>((resolve) => {
          const check = () => holds() && resolve()
          cluster.presence.on('change', check)
          check()
        }),
      )
    return { world, until, ...stage(() => world) }
  }

  it(`Presence over ${driver.title} reaches a newcomer, and members may share a key`, async () => {
    const { first, joined, until } = open()
    const a = await first(PATIENT)
    a.presence.set('room/1', 'old')
    a.presence.set('room/1', 'of a')
    a.presence.set('other', true)
    const b = await joined(a, { name: 'b', ...PATIENT })
    b.presence.set('room/1', 'of b')
    for (const cluster of [a, b]) {
      await until(cluster, () => cluster.presence.find().length === 3)
      const found = cluster.presence.find('room/').map(({ member, value }) => `${member.name}: ${String(value)}`)
      expect(found.sort()).toEqual(['a: of a', 'b: of b'])
    }
  })

  it(`Presence over ${driver.title} is synced with an empty peer and a full one`, async () => {
    const { world, first, joined } = open()
    const a = await first(PATIENT)
    const b = await joined(a, { name: 'b', ...PATIENT })
    for (const index of range(1000)) b.presence.set(`online/${index}`, index)
    await world.settle(a.waitFor('b'))
    const c = world.make({ name: 'c', seeds: [a.self.address], ...PATIENT })
    const found = c.presence.synced().then(() => c.presence.get('online/999').map(({ value }) => value))
    expect((await world.settle(Promise.all([found, c.start()])))[0]).toEqual([999])
  })

  it(`Presence over ${driver.title} drops the entries of a member that has failed`, async () => {
    const { world, first, joined, until } = open()
    const a = await first()
    const b = await joined(a, { name: 'b' })
    b.presence.set('online/bob', 1)
    await until(a, () => a.presence.of('b').size === 1)
    await world.settle(Promise.all([next(a, 'leave', 'b'), world.kill(b)]))
    expect(a.presence.find()).toEqual([])
  })

  it(`Presence over ${driver.title} refuses a value over the limit, and any write after leave()`, async () => {
    const { world, first } = open()
    const a = await first()
    a.presence.set('key', 'small')
    const failure = (code) => expect.objectContaining({ code })
    expect(() => a.presence.set('key', 'x'.repeat(70_000))).toThrow(failure('ROLLCALL_LIMIT'))
    expect([...a.presence.of('a')]).toEqual([['key', 'small']])
    await world.settle(a.leave())
    expect(() => a.presence.set('key', 'late')).toThrow(failure('ROLLCALL_STATE'))
  })
}

/** Presence without network faults. The other guarantees are in test/layers/presence. */
import { expect, it, onTestFinished } from 'vitest'
import { KEYS, range } from '../layers/topics/support.ts'
import { type ContractDriver, next } from './world.ts'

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
}

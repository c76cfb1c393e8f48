/** The guarantees of topics that need no network faults. The others are in test/features/topics. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { KEYS, MIB, range, record } from '../features/topics/support.ts'
import { type ContractDriver, type ContractWorld, next } from './world.ts'

/** A false positive on a busy machine would be a gap. */
const PATIENT = { probeIntervalMs: 1000, probeTimeoutMs: 500, suspicionFactor: 4 }
const withCode = (code) => expect.objectContaining({ code })

export function topicsContract(driver: ContractDriver): void {
  describe.each(KEYS)(`Topics over ${driver.title}, %s,`, (_title, keys) => {
    let world: ContractWorld
    let a, b

    const make = (name, options = {}) => world.make({ name, ...PATIENT, ...keys, ...options })
    async function join(name, options = {}) {
      const cluster = make(name, { seeds: [b.self.address], ...options })
      await world.settle(cluster.start())
      return cluster
    }
    const publish = (cluster, values, name = 't') =>
      world.settle(
        (async () => {
          for (const value of values) await cluster.topic(name).publish(value)
        })(),
        30_000,
      )
    /** Afterwards `b` has seen all that it ever will from `a`. */
    const finish = () => world.settle(Promise.all([next(b, 'leave', 'a'), a.leave({ timeoutMs: 20_000 })]), 30_000)

    beforeEach(async () => {
      world = driver.open()
      b = make('b')
      await world.settle(b.start())
      a = await join('a')
    })
    afterEach(() => world.end())

    it('deliver everything between start() and leave(), once and in order, to other subscribers only', async () => {
      const logs = [record(b), record(a), record(b, 'other')]
      await publish(a, range(3000))
      await finish()
      expect(logs).toEqual([range(3000), [], []])
      expect(a.stats().topics).toMatchObject({ published: 3000, overflows: 0 })
      expect(b.stats().topics).toMatchObject({ subscribed: 2, received: 3000, gaps: 0 })
    })

    it('carry dates and 1 MiB of binary data under the longest name, and reject more', async () => {
      const name = '€'.repeat(85)
      const log = record(b, name)
      const bytes = Buffer.alloc(MIB, 'pattern')
      await expect(a.topic(name).publish(Buffer.alloc(MIB + 4096))).rejects.toEqual(withCode('ROLLCALL_MESSAGE'))
      await publish(a, [bytes, { at: new Date(7) }], name)
      await finish()
      expect([bytes.equals(log[0]), ...log.slice(1)]).toEqual([true, { at: new Date(7) }])
    })

    it('isolate handlers from each other’s mutations and errors', async () => {
      b.topic('t').subscribe((data, from) => {
        data.list.push(2)
        data.bytes.fill(0)
        throw new Error(from.name)
      })
      const log = record(b)
      await publish(a, [{ list: [1], bytes: Buffer.of(1) }])
      await finish()
      expect(log).toEqual([{ list: [1], bytes: Buffer.of(1) }])
      expect(world.uncaught).toEqual([new Error('a')])
    })

    it('turn a message that read rejects into a warning and a gap', async () => {
      const warnings = []
      b.on('warning', ({ code }) => warnings.push(code))
      const log = record(b, 't', { read: (raw) => raw.toUpperCase() })
      await publish(a, ['x', 1, 'y'])
      await finish()
      expect([log, warnings, b.stats().refused.messages]).toEqual([['X', 'gap a', 'Y'], ['ROLLCALL_MESSAGE'], 1])
    })

    it('stop calling a handler once it is removed', async () => {
      const calls = []
      const removed = () => calls.push('removed')
      const unsubscribe = b.topic('t').subscribe((data) => {
        calls.push(data)
        unsubscribe()
        unsubscribe()
      })
      b.topic('t', { read: (raw) => raw.missing() }).subscribe(removed)
      b.topic('t')
        .once('gap', () => calls.push('gap'))
        .on('gap', removed)
        .off('gap', removed)
      await publish(a, [1, 2])
      await finish()
      expect([calls, b.stats().topics.gaps]).toEqual([[1, 'gap'], 2])
    })

    it('report what was published between subscribe() and start()', async () => {
      const c = make('c', { seeds: [a.self.address] })
      const log = record(c)
      const gap = new Promise((resolve) => c.topic('t').once('gap', resolve))
      await publish(a, [1])
      await world.settle(Promise.all([c.start(), gap]))
      const arrives = new Promise((resolve) => c.topic('t').subscribe(resolve))
      await publish(a, [2])
      await world.settle(arrives)
      expect(log).toEqual(['gap a', 2])
    })

    it('let timers run during a loop of awaited publishes without subscribers', async () => {
      const alone = make('alone')
      await world.settle(alone.start())
      const atTimeout = alone.waitFor(2, { timeoutMs: 0 }).catch(() => alone.stats().topics.published)
      await publish(alone, range(10_000))
      expect(await world.settle(atTimeout)).toBeLessThan(10_000)
    })

    it('reject invalid arguments and states', async () => {
      const invalid = [
        [''],
        [7],
        ['x'.repeat(256)],
        ['\ud800'],
        ['t', null],
        ['t', { read: 1 }],
        ['t', { raed: String }],
      ]
      for (const args of invalid) expect(() => a.topic(...args)).toThrow(withCode('ROLLCALL_OPTIONS'))
      expect(() => a.topic('t').subscribe()).toThrow(withCode('ROLLCALL_OPTIONS'))
      expect(() => a.topic('t').on('message', () => {})).toThrow(withCode('ROLLCALL_OPTIONS'))
      const observer = await join('observer', { observe: true })
      expect(() => record(observer)).toThrow(withCode('ROLLCALL_STATE'))
      void a.leave()
      for (const cluster of [a, observer, make('idle')]) {
        await expect(cluster.topic('t').publish(1)).rejects.toEqual(withCode('ROLLCALL_STATE'))
      }
    })
  })
}

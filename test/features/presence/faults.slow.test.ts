import { afterEach, describe, expect, it, vi } from 'vitest'
import { Channel } from '../../../src/features/shared/streams/channel.ts'
import { Receiver } from '../../../src/features/shared/streams/receiver.ts'
import { sample } from '../../full.ts'
import { KEYS, range } from '../topics/support.ts'
import { churn } from './churn.ts'
import { changesOf, held, PATIENT, started, warningsOf } from './support.ts'

/** The receiver of the next segment abandons its stream, as it does when it runs out of memory. */
function resetNextStream() {
  vi.spyOn(Receiver.prototype, 'onSegment').mockImplementationOnce(function (...values) {
    this.reset()
    return this.onSegment(...values)
  })
}

afterEach(() => void vi.restoreAllMocks())

describe.each(sample(KEYS))('Presence, %s,', (_title, keys) => {
  /** `a` has set `x` and `kept`, and all have seen it. */
  async function start(options = (_name) => ({}), members?) {
    const world = await started((name) => ({ ...keys, ...options(name) }), members)
    world.a.presence.set('x', 1)
    world.a.presence.set('kept', 1)
    await world.sim.run(100)
    return world
  }

  it('converges after partitions, restarts and loss, and no deleted entry returns', async () => {
    expect(await churn(1, keys)).toEqual([])
  })

  it('sends nothing while unused or idle', async () => {
    const { sim, a } = await started(() => keys)
    let datagrams = 0
    sim.on('packet', ({ kind }) => void (datagrams += Number(kind === 'stream')))
    a.presence.on('change', () => {}).find()
    sim.restart('b')
    await sim.run(5000)
    expect(datagrams).toBe(0)
    a.presence.set('x', 1)
    await sim.run(100)
    const warnings = warningsOf(a)
    expect(datagrams).toBeGreaterThan(0)
    datagrams = 0
    await sim.run(15_000)
    expect([datagrams, warnings]).toEqual([0, []])
  })

  it.each(['crash', 'exit', 'restart', 'leave'])('deletes entries before the leave event of a %s', async (how) => {
    const { sim, b } = await start()
    const log = changesOf(b)
    b.on('leave', () => log.push(held(b)))
    sim[how]('a')
    await sim.run(20_000)
    expect(log).toEqual(['a -x -kept', {}])
  })

  it.each([
    [['a'], ['a -x']],
    [['b'], ['a -x -kept', 'a +kept']],
    [
      ['a', 'b'],
      ['a -x -kept', 'a +kept'],
    ],
  ])('recovers from a partition that is noticed by %j', async (noticing, expected) => {
    const { sim, a, b, until } = await start((name) => (noticing.includes(name) ? {} : PATIENT))
    const log = changesOf(b)
    sim.partition(['a'], ['b'])
    a.presence.delete('x')
    await until(() => noticing.every((name) => sim.cluster(name).size === 1))
    expect(a.size + b.size).toBe(4 - noticing.length)
    sim.heal()
    await until(() => sim.converged())
    await sim.run(5000)
    expect(log).toEqual(expected)
  })

  it('recovers from a stream reset', async () => {
    const { sim, a, b } = await start()
    const log = changesOf(b)
    resetNextStream()
    a.presence.delete('x')
    await sim.run(1000)
    expect([log, a.stats().streams.resets]).toEqual([['a -x'], 1])
  })

  it.each([0, 1])('fetches the entries of a hidden member once it is admitted, despite %d resets', async (resets) => {
    const { sim, a, b } = await start((name) => (name === 'b' ? { admit: ({ metadata }) => metadata === 'ready' } : {}))
    expect([held(b), b.stats().presence.heldBytes]).toEqual([{}, 0])
    if (resets > 0) resetNextStream()
    void a.setMetadata('ready')
    await sim.run(2000)
    expect([held(b), b.stats().streams.resets]).toEqual([{ x: 1, kept: 1 }, resets])
  })

  it('keeps the entries of a busy member, and restores those of a hung one', async () => {
    const { sim, a, b } = await start(() => ({ thread: true, hungAfterMs: 3000 }))
    sim.blockService('a', 6000)
    await sim.run(2500)
    expect(held(b)).toEqual({ x: 1, kept: 1 })
    await sim.run(2000)
    expect(held(b)).toEqual({})
    b.presence.set('y', 2)
    await sim.run(6000)
    expect([held(b), held(a, 'b')]).toEqual([{ x: 1, kept: 1 }, { y: 2 }])
  })

  it('skips values of a hot key for a slow reader only', async () => {
    const { sim, a, b, c } = await start(() => PATIENT, ['a', 'b', 'c'])
    const [slow, fast] = [b, c].map(changesOf)
    sim.link('a', 'b', { bytesPerSecond: 20_000 })
    for (const index of range(200)) {
      a.presence.set('x', [index, 'v'.repeat(1000)])
      await sim.run(5)
    }
    expect(a.stats().streams.queuedBytes).toBeLessThan(25_000)
    await sim.run(3000)
    expect([held(b).x[0], fast.length]).toEqual([199, 200])
    expect(slow.length).toBeLessThan(60)
  })

  it('warns while no path works, and catches up without replaying deletions', async () => {
    const { sim, a, b } = await start(undefined, ['a', 'b', 'c'])
    const warnings = warningsOf(a)
    for (const from of ['a', 'c']) sim.link(from, 'b', { mtu: 1000 })
    a.presence.set('x', 'v'.repeat(20_000))
    for (const round of range(12)) {
      await sim.run(1000)
      for (const index of range(200)) {
        a.presence.set(`short-lived/${round}/${index}`, 1)
        a.presence.delete(`short-lived/${round}/${index}`)
      }
    }
    a.presence.delete('x')
    expect([warnings, held(b).x]).toEqual([['ROLLCALL_TIMEOUT'], 1])
    sim.link('a', 'b', {})
    await sim.run(10_000)
    expect(held(b)).toEqual({ kept: 1 })
    expect(b.stats().received.byKind.stream.bytes).toBeLessThan(40_000)
  })

  it('retries a write that the stream refuses', async () => {
    const { sim, a, b } = await start()
    vi.spyOn(Channel.prototype, 'write').mockReturnValueOnce(false)
    a.presence.delete('x')
    await sim.run(1100)
    expect(held(b)).toEqual({ kept: 1 })
  })

  it('ignores unknown frames, and starts over after a malformed one', async () => {
    const { sim, a, b } = await start()
    const warnings = warningsOf(b)
    async function sendInstead(...bytes) {
      vi.spyOn(Channel.prototype, 'write').mockImplementationOnce(function (name, _frame, now) {
        return this.write(name, Uint8Array.from(bytes), now)
      })
      a.presence.set('x', bytes.length)
      await sim.run(100)
    }
    await sendInstead(99, 1, 2)
    expect([held(b), warnings]).toEqual([{ x: 1, kept: 1 }, []])
    await sendInstead(3, 0)
    expect([held(b), warnings]).toEqual([{}, ['ROLLCALL_MESSAGE']])
    await sim.run(31_000)
    expect(held(b)).toEqual({ x: 2, kept: 1 })
  })
})

import { describe, expect, it } from 'vitest'
import { Cluster } from '../../../src/index.ts'
import { sample } from '../../full.ts'
import { KEYS, range } from '../topics/support.ts'
import { held, PATIENT, started } from './support.ts'

/** Never rejects: resolves with the error, or with what `read` gives at the moment of the sync. */
const outcome = (cluster, options = {}, read = (): unknown => 'synced') =>
  cluster.presence.synced(options).then(read, (error) => error)

describe('presence.synced()', () => {
  describe.each(sample(KEYS))('%s', (_title, keys) => {
    it.each([2, 50])('gives a newcomer all entries of %i peers, half of them empty, despite loss', async (peers) => {
      const names = range(peers).map((index) => `m${index}`)
      const { sim, until } = await started(() => keys, names)
      for (const name of names.slice(peers / 2))
        for (const key of range(5)) sim.cluster(name).presence.set(`${key}`, 'x'.repeat(500))
      sim.network({ loss: 0.05 })
      sim.add('new')
      await until(() => sim.memberOf('new') !== undefined)
      const reader = sim.cluster('new')
      const counts = outcome(reader, { timeoutMs: 20_000 }, () => [reader.size, reader.presence.find().length])
      expect(await sim.settle(counts)).toEqual([peers + 1, (peers / 2) * 5])
    })
  })

  it('takes one round trip, and nothing is sent before or after', async () => {
    const { sim, a, b } = await started(() => PATIENT)
    const sent = () => a.stats().sent.packets + b.stats().sent.packets
    const sentDuring = async (ms) => -sent() + (await sim.run(ms).then(sent))
    await sim.run(100_000)
    const idle = await sentDuring(120_000)
    expect(await sim.settle(outcome(a, { timeoutMs: 50 }))).toBe('synced')
    await sim.run(30_000)
    expect(await sentDuring(120_000)).toBeLessThanOrEqual(idle + 2)
    sim.partition(['a'])
    expect(await sim.settle(outcome(a, { timeoutMs: 0 }))).toBe('synced')
    sim.heal()
    b.presence.set('x', 1)
    await sim.run(100)
    expect(held(a, 'b')).toEqual({ x: 1 })
  })

  it.each(['leave', 'crash', 'vanish'])('stops waiting for a peer after its %s', async (ending) => {
    const { sim, a } = await started(undefined, ['a', 'b', 'c'])
    sim[ending]('b')
    expect(await sim.settle(outcome(a, { timeoutMs: 30_000 }, () => a.size))).toBe(2)
  })

  it('waits for the successor of a peer that restarts', async () => {
    const { sim, a, until } = await started(() => PATIENT)
    const former = a.member('b').instance
    sim.vanish('b')
    const result = outcome(a, {}, () => held(a, 'b'))
    await sim.run(1000)
    sim.restart('b')
    await until(() => sim.memberOf('b') !== undefined && sim.cluster('b').self.instance !== former)
    sim.cluster('b').presence.set('x', 1)
    expect(await sim.settle(result)).toEqual({ x: 1 })
  })

  it('ignores a peer that it hides, and hears from one that hides it', async () => {
    const { sim, a, b } = await started((name) => (name === 'a' ? { ...PATIENT, admit: () => false } : PATIENT))
    expect(await sim.settle(outcome(b, { timeoutMs: 50 }, () => b.size))).toBe(2)
    sim.vanish('b')
    expect(await sim.settle(outcome(a, { timeoutMs: 0 }))).toBe('synced')
  })

  it('names the missing peers at the timeout, and succeeds after the repair', async () => {
    const { sim, a } = await started(() => PATIENT, ['a', 'b', 'c', 'd'])
    sim.partition(['a', 'b'], ['c', 'd'])
    const patient = outcome(a)
    expect(await sim.settle(outcome(a, { timeoutMs: '3s' }))).toMatchObject({
      code: 'ROLLCALL_TIMEOUT',
      message: expect.stringContaining('within 3000 ms: the entries of "c", "d" are missing'),
    })
    sim.heal()
    expect(await sim.settle(patient)).toBe('synced')
  })

  it.each([
    ['warns if large datagrams are lost', { mtu: 900 }, [/waited 10 s for the entries of "b".* check the MTU/]],
    ['does not warn of entries that arrive slowly', { latencyMs: 330 }, []],
    ['leaves a silent peer to the warning about its stream', { loss: 1 }, [/"b" have been stuck/]],
  ])('%s', async (_title, link, expected) => {
    const { sim, a, b } = await started(() => PATIENT)
    const warnings = []
    a.on('warning', ({ code, message }) => code === 'ROLLCALL_TIMEOUT' && warnings.push(message))
    sim.link('b', 'a', link)
    for (const key of range(60)) b.presence.set(`${key}`, 'x'.repeat(60_000))
    const synced = outcome(a)
    await sim.run(12_300)
    expect([a.presence.of('b').size, warnings]).toEqual([0, expected.map((text) => expect.stringMatching(text))])
    sim.link('b', 'a', {})
    expect(await sim.settle(synced)).toBe('synced')
  })

  it('waits for start(), and rejects at an abort, at close() and for wrong calls', async () => {
    const cluster = new Cluster({ host: '127.0.0.1', port: 0 })
    const controller = new AbortController()
    const [aborted, closed] = [outcome(cluster, { signal: controller.signal }), outcome(cluster)]
    expect((await outcome(cluster, { timeoutMs: 1 })).message).toContain('start() has not resolved')
    controller.abort('stop')
    expect([await aborted, await outcome(cluster, { signal: controller.signal })]).toEqual(['stop', 'stop'])
    for (const options of [null, 5, { timeout: 5 }, { timeoutMs: -1 }, { signal: controller }])
      expect((await outcome(cluster, options)).code).toBe('ROLLCALL_OPTIONS')
    await cluster.close()
    const observer = new Cluster({ observe: true, seeds: ['127.0.0.1:1'] })
    for (const result of [closed, outcome(cluster), outcome(observer)])
      expect((await result).code).toBe('ROLLCALL_STATE')
  })
})

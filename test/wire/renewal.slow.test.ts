import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { uint40At } from '../../src/wire/bytes.ts'
import { WireCodec } from '../../src/wire/codec.ts'
import { RingKey } from '../../src/wire/cipher.ts'
import { KeyRing, RENEW_AFTER_DATAGRAMS } from '../../src/wire/key-ring.ts'
import { SEALED_HEADER_BYTES } from '../../src/wire/limits.ts'
import { KEYS, LeaseWorld } from '../features/lease/world.ts'
import { range, record } from '../features/topics/support.ts'
import { advanceCounter, exchange, expectedOf, troubleOf } from './renewal.ts'

const ROUNDS = 12
const options = () => ({ keys: KEYS })

it('Each instance counts from 0, and continues after a key change or a datagram of another', () => {
  const keys = [1, 2].map((byte) => new RingKey(new Uint8Array(32).fill(byte)))
  const ring = new KeyRing({ cluster: 'test', keys, sealing: 'require', random: { uint32: () => 1 } })
  const codec = new WireCodec({ cluster: 'test', ring })
  const counterOf = (digit: string) => {
    const sender = { name: 'a', instance: digit.repeat(16), incarnation: 1 }
    return uint40At(codec.encode({ sender, message: { kind: 'gossip' }, updates: [] }), SEALED_HEADER_BYTES)
  }
  expect(['1', '1', '2', '1'].map(counterOf)).toEqual([0, 1, 0, 2])
  ring.use(keys[1])
  expect(['1', '2'].map(counterOf)).toEqual([3, 1])
})

describe('A member whose encryption counter runs out', () => {
  it.each([
    ['inline, just before it would wrap', 2 ** 40 - 100, {}],
    ['with the thread', RENEW_AFTER_DATAGRAMS - 10, { options: () => ({ keys: KEYS, thread: true }) }],
    ['among 50', RENEW_AFTER_DATAGRAMS - 10, { members: ['a', 'b', 'c', ...range(47).map((index) => `m${index}`)] }],
  ])('keeps its messages, presence entries and term, %s', async (_title, counter, more) => {
    await using world = new LeaseWorld({ options, leaseMs: 500, campaigns: false, ...more })
    const { sim } = world
    await sim.run(10)
    world.campaign('a')
    await world.nextHolder()
    const [a, b] = [sim.cluster('a'), sim.cluster('b')]
    const trouble = troubleOf(sim.hosts.map((name) => sim.cluster(name)))
    const ends = [exchange(a, 'b'), exchange(b, 'a')]
    await sim.run(100)
    const before = a.self.instance
    for (const round of range(ROUNDS)) {
      if (round === 2) advanceCounter(before, counter)
      for (const { name, send } of ends) sim.tell(name, () => send(round))
      await sim.run(40)
    }
    expect(a.self.instance).not.toBe(before)
    const renewed = a.self.instance
    await sim.run(600)
    expect(b.member('a').instance).toBe(renewed)
    expect(trouble).toEqual([])
    expect(world.gains.map(({ signal }) => signal.aborted)).toEqual([false])
    for (const { received } of ends) expect(received()).toEqual(expectedOf(ROUNDS))
  })

  it('is not suspected by a probe that is under way', async () => {
    await using sim = new Simulation({ seed: 1, members: ['a', 'b'], warm: true, options, network: { latencyMs: 100 } })
    await sim.run(10)
    const trouble = troubleOf([sim.cluster('a'), sim.cluster('b')])
    const instances = new Set()
    for (const _ of range(3)) {
      const { instance } = sim.cluster('a').self
      instances.add(instance)
      advanceCounter(instance, RENEW_AFTER_DATAGRAMS)
      await sim.runUntil(() => sim.cluster('a').self.instance !== instance, { withinMs: 5000 })
      sim.tell('b', () => void sim.cluster('b').probe('a'))
      await sim.run(1500)
    }
    expect(instances.size).toBe(3)
    expect(trouble).toEqual([])
  })

  it('causes no gap with a datagram that arrives after the renewal is known', async () => {
    await using sim = new Simulation({ seed: 1, members: ['a', 'b'], warm: true, options })
    const [a, b] = [sim.cluster('a'), sim.cluster('b')]
    const log = record(b)
    await sim.run(100)
    sim.tell('a', () => void a.topic('t').publish(0))
    await sim.run(200)
    sim.link('a', 'b', { latencyMs: 1500 })
    advanceCounter(a.self.instance, RENEW_AFTER_DATAGRAMS)
    sim.tell('a', () => void a.topic('t').publish(1))
    await sim.run(5)
    sim.link('a', 'b', { latencyMs: 1 })
    await sim.run(20_000)
    expect(log).toEqual([0, 1])
  })

  it('is updated at once by a peer without a direct link to it', async () => {
    await using sim = new Simulation({ seed: 1, members: ['a', 'b', 'c'], warm: true, options })
    const a = sim.cluster('a')
    const before = a.self.instance
    sim.cut(['a'], ['c'])
    sim.cut(['c'], ['a'])
    advanceCounter(before, RENEW_AFTER_DATAGRAMS)
    await sim.runUntil(() => a.self.instance !== before, { withinMs: 5000 })
    await sim.run(200)
    expect(sim.cluster('c').member('a').instance).toBe(a.self.instance)
  })
})

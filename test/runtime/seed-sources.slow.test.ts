import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { Cluster } from '../../src/index.ts'
import { formatPeers, parsePeers } from '../../src/runtime/saved-peers/format.ts'
import { EXPIRY_MS } from '../../src/runtime/saved-peers/saved-peers.ts'
import { parseSeed } from '../../src/runtime/seeds.ts'
import { FakeSurroundings, settle } from '../cluster/fakes.ts'
import { Town } from '../cluster/virtual-clusters.ts'

const KEYS = [new Uint8Array(32).fill(7)]
const converge = (sim: Simulation, withinMs = 3000) => sim.runUntil(() => sim.converged(), { withinMs })
const sizes = (sim: Simulation) => sim.running.map((host) => sim.cluster(host).size)

describe('An srv: seed', () => {
  it('is a DNS name without a port, and leaves the host "srv" alone', () => {
    expect(parseSeed('SRV:_shop._udp.example.com.')).toMatchObject({ host: '_shop._udp.example.com.', isSrv: true })
    expect(parseSeed('srv:7001')).toEqual({ text: 'srv:7001', host: 'srv', port: 7001 })
    for (const seeds of ['srv:', 'srv://shop', 'srv:shop:7390', 'srv:a..b']) {
      expect(() => new Cluster({ seeds }), seeds).toThrow('a DNS name without a port')
    }
  })

  it.each([
    ['in the list', { seeds: ['srv:_shop._udp.m0'] }],
    ['from a function, with a thread and keys', { seeds: () => ['srv:_shop._udp.m0'], thread: true, keys: KEYS }],
  ])('joins members %s', async (_, options) => {
    await using sim = new Simulation({ seed: 1, members: 3, options: () => options })
    await sim.run(3000)
    expect(sizes(sim)).toEqual([3, 3, 3])
  })
})

describe.each([{}, { keys: KEYS, thread: true }])('seedsFile with %o', (more) => {
  const simulation = (members: number, seedsOf: (name: string) => string[] = () => ['m0']) => {
    return new Simulation({
      seed: 1,
      members,
      options: (name) => ({ cluster: 'shop', seeds: seedsOf(name), seedsFile: 'peers.json', ...more }),
    })
  }

  it('rejoins a member whose only seed is gone', async () => {
    await using sim = simulation(4)
    await sim.run(5000)
    sim.vanish('m0')
    sim.restart('m3')
    await sim.run(1000)
    expect(sim.cluster('m3').joined).toBe(true)
    expect(
      sim
        .cluster('m3')
        .members()
        .map(({ name }) => name),
    ).toEqual(expect.arrayContaining(['m1', 'm2']))
  })

  it('keeps failed peers, so that a cluster forms again after an outage of all', async () => {
    await using sim = simulation(4)
    await sim.run(5000)
    for (const host of ['m0', 'm1', 'm2', 'm3']) {
      sim.crash(host)
      await sim.run(20_000)
    }
    for (const host of ['m3', 'm2']) sim.restart(host)
    await sim.run(6000)
    expect(sizes(sim)).toEqual([2, 2])
  })

  it('reunites groups that restarted apart', async () => {
    await using sim = simulation(5)
    await sim.run(5000)
    for (const host of sim.hosts) sim.crash(host)
    sim.partition(['m1', 'm2'])
    for (const host of ['m1', 'm2', 'm3', 'm4']) sim.restart(host)
    await sim.run(60_000)
    expect(sizes(sim)).toEqual([2, 2, 2, 2])
    sim.heal()
    await sim.run(65_000)
    expect(sizes(sim)).toEqual([4, 4, 4, 4])
  })

  it.each([
    ['no seeds', []],
    ['itself as the seed', ['m0']],
  ])('lets a member with %s found the cluster when its saved peers are gone', async (_, own) => {
    await using sim = simulation(2, (name) => (name === 'm0' ? own : ['m0']))
    await sim.run(5000)
    sim.vanish('m1')
    sim.restart('m0')
    const warnings: string[] = []
    sim.cluster('m0').on('warning', ({ message }) => warnings.push(message))
    await sim.run(5100)
    expect([sim.cluster('m0').joined, warnings]).toEqual([true, []])
    sim.add('m2')
    await converge(sim)
    expect(sizes(sim)).toEqual([2, 2])
  })
})

describe('Saved peers', () => {
  it('of any age are contacted by a lone member, but not outside allow', async () => {
    const surroundings = new FakeSurroundings()
    const saved = (host: string, ageMs: number) => ({
      address: { host, port: 1 },
      seenAtMs: surroundings.wallClockMs - ageMs,
    })
    const peers = [
      saved('10.0.0.1', EXPIRY_MS - 1),
      saved('10.0.0.2', EXPIRY_MS),
      saved('10.0.0.3', -EXPIRY_MS),
      saved('10.1.0.4', 0),
    ]
    surroundings.files.set('peers.json', formatPeers('shop', peers))
    const cluster = new Cluster({ cluster: 'shop', seedsFile: 'peers.json', allow: ['10.0.0.0/16'] }, surroundings)
    cluster.start().catch(() => {})
    await settle()
    expect(new Set(surroundings.transports[0].sent.map(({ to }) => to.host))).toEqual(
      new Set(['10.0.0.1', '10.0.0.2', '10.0.0.3', '10.0.0.9']),
    )
    await cluster.close()
  })

  it.each([
    ['during a slow write', 1370],
    ['in the pause after a write', 7],
  ])('include one that joins %s, without a further change', async (_, writeMs) => {
    const town = new Town()
    const process = town.process('saver')
    const file = process.storedFile('peers.json')
    process.storedFile = () => ({
      ...file,
      replace: (text) => new Promise((resolve) => process.timer(writeMs, () => resolve(file.replace(text)))),
    })
    await town.settled(new Cluster({ cluster: 'test', seedsFile: 'peers.json', keys: KEYS }, process).start())
    for (const name of ['early', 'late']) {
      await town.settled(town.make(name, { seeds: 'saver', keys: KEYS }).start())
      await town.run(53)
    }
    await town.run(Math.max(writeMs, 1000) + writeMs)
    expect(parsePeers('test', await file.read()).peers).toHaveLength(2)
  })

  it('survive every truncation as a damaged file, never a foreign one', () => {
    const text = formatPeers('shop', [{ address: { host: 'fd00::1', port: 1 }, seenAtMs: 5 }]).trim()
    expect(parsePeers('shop', `\ufeff${text.replaceAll('\n', '\r\n')}`)).toEqual({
      peers: [{ address: { host: 'fd00::1', port: 1 }, seenAtMs: 5 }],
    })
    for (let length = 1; length < text.length; length++)
      for (const padding of ['', '\0'.repeat(9)])
        expect(parsePeers('shop', text.slice(0, length) + padding)).toEqual({ peers: [], problem: 'is damaged' })
  })
})

/** What it costs when a member delivers its own join, return or leave, and what a forger gains from that. */
import { describe, expect, it } from 'vitest'
import { DatagramCodec, Simulation } from '../../sim/index.ts'
import { isIntroduction, PLAIN_DIGEST } from '../../src/protocol/gossip/introduction.ts'
import { compareNames } from '../../src/protocol/members/table.ts'
import { addressText } from '../../src/protocol/types.ts'
import { Town } from '../cluster/virtual-clusters.ts'
import { ordinaryOptions, podName, podNames } from '../ordinary.ts'
import { claim, CODEC, sequence } from '../protocol/support.ts'
import { recordPackets } from './traffic.ts'

const NEWCOMER = podName(1000)
/** Few probes fall into a measurement. */
const RARE_PROBES = { probeIntervalMs: 600_000 }
const NO_DIGEST = { sum: 0, count: 0, quietMs: 0 }
const SIZES = [
  [2, 'without keys or metadata', { keys: undefined, metadata: undefined }],
  [2, 'with keys and metadata', {}],
  [50, 'without keys or metadata', { keys: undefined, metadata: undefined }],
  [50, 'with keys and metadata', {}],
  [50, 'with the largest metadata', { metadata: 'x'.repeat(509) }],
] as const

async function settled(members: number) {
  const sim = new Simulation({ seed: 1, members, warm: true, checks: members <= 16 })
  await sim.run(3217)
  return sim
}

/** The packets of a change until all lists are right, and for two seconds more. */
async function allPacketsOf(members: number, options: object, change: (sim) => void) {
  await using sim = new Simulation({
    seed: 1,
    members: podNames(members),
    warm: true,
    checks: members <= 16,
    options: (name) => ({ ...ordinaryOptions(name), ...options, ...RARE_PROBES }),
  })
  await sim.run(3217)
  const packets = recordPackets(sim)
  change(sim)
  await sim.run(1)
  await sim.runUntil(() => sim.converged(), { withinMs: 100 })
  await sim.run(2000)
  return packets
}

/** The same without the probes, which leave at the same times as in a run without the change, and their acks. */
async function packetsOf(members: number, options: object, change: (sim) => void) {
  const keyOf = ({ from, atMs }) => `${from} ${atMs}`
  const idle = await allPacketsOf(members, options, () => {})
  const probes = new Set(idle.filter(({ kind }) => kind === 'ping').map(keyOf))
  const acks = new Set<string>()
  return (await allPacketsOf(members, options, change)).filter((packet) => {
    if (!probes.delete(keyOf(packet))) return packet.kind !== 'ack' || !acks.delete(`${packet.from} ${packet.to}`)
    acks.add(`${packet.to} ${packet.from}`)
    return false
  })
}

const isPingOrAck = ({ kind }) => kind === 'ping' || kind === 'ack'

/** For each pair of hosts that has exchanged pings or acks, their number. */
function countsByPair(packets): number[] {
  const counts = new Map<string, number>()
  for (const { from, to } of packets.filter(isPingOrAck)) {
    const pair = from < to ? `${from} ${to}` : `${to} ${from}`
    counts.set(pair, (counts.get(pair) ?? 0) + 1)
  }
  return [...counts.values()]
}

describe.each(SIZES)('G7 Among %i members %s', (members, _, options) => {
  it('a join takes three pings and acks a pair, and no gossip', async () => {
    const packets = await packetsOf(members, options, (sim) => sim.add(NEWCOMER))
    expect(countsByPair(packets)).toEqual(Array(members).fill(3))
    expect(packets.filter(({ kind }) => kind === 'gossip')).toEqual([])
  })

  it('a leave takes a ping and an ack a pair, and no gossip', async () => {
    const packets = await packetsOf(members, options, (sim) => sim.leave(podName(1)))
    expect(countsByPair(packets)).toEqual(Array(members - 1).fill(2))
    // A few peers echo the leave to its subject, so that a forged one is refuted.
    expect(packets.filter(({ kind, to }) => kind === 'gossip' && to !== podName(1))).toEqual([])
  })
})

describe('G7 The cost of one newcomer', () => {
  it('is constant for a listed member, and linear for the newcomer', async () => {
    const costs = []
    for (const members of [16, 128]) {
      const packets = await packetsOf(members, {}, (sim) => sim.add(NEWCOMER))
      const sentBy = (name: string) => packets.filter(({ from }) => from === name).length
      // The first three members are seeds, which also serve the list.
      const listed = Array.from({ length: members - 3 }, (_, index) => sentBy(podName(3 + index)))
      costs.push({ listed: Math.max(...listed), newcomerPerPeer: sentBy(NEWCOMER) / members })
    }
    const [small, large] = costs
    expect(large.listed).toBe(small.listed)
    expect(large.newcomerPerPeer).toBeGreaterThanOrEqual(2)
    expect(large.newcomerPerPeer).toBeLessThanOrEqual(small.newcomerPerPeer)
  })
})

describe('G7 A member that was removed', () => {
  it('returns by an introduction with each peer', async () => {
    await using sim = await settled(16)
    const peers = sim.hosts.filter((name) => name !== 'm5')
    sim.disconnect('m5', 41_370)
    await sim.run(41_369)
    for (const name of peers) expect(sim.cluster(name).member('m5')).toBeUndefined()
    const codec = new DatagramCodec()
    const introduced = new Set<string>()
    sim.on('packet', ({ from, to, bytes }) => {
      // If both have removed each other, either may begin.
      if ([from, to].includes('m5') && isIntroduction(codec.decode(bytes).packet))
        introduced.add(from === 'm5' ? to : from)
    })
    await sim.runUntil(() => sim.converged(), { withinMs: 5000 })
    expect(introduced).toEqual(new Set(peers))
  })
})

it.each([1, 2, 3, 4, 5])(
  'G7 A member that is back from an outage accuses no peer that has acked since, seed %i',
  async (seed) => {
    await using sim = new Simulation({ seed, members: 24, warm: true })
    await sim.run(2113 + ((seed * 377) % 1000))
    const suspicions: string[] = []
    sim.on('suspect', (observer, { name }) => {
      if (observer !== 'm9' && name !== 'm9') suspicions.push(name)
    })
    sim.disconnect('m9', 8000)
    await sim.run(15_000)
    expect([suspicions, sim.converged()]).toEqual([[], true])
  },
)

it('G8 A newcomer whose socket is blocked sleeps until it can send', async () => {
  await using sim = new Simulation({ seed: 50_036, members: 2, network: { bytesPerSecond: 1500 } })
  sim.addresses('m0', [{ address: '192.168.0.1', network: 'storage' }, '10.0.0.1'])
  sim.addresses('m1', [{ address: '192.168.0.3', network: 'storage' }, '10.0.0.3'])
  await sim.run(1500)
  sim.block('m1', 800)
  // A timer that fires without pause stops virtual time, and the run rejects.
  await expect(sim.run(2000)).resolves.toBeUndefined()
})

it.each([4, 24])('H6 Both halves of %i members warn of their removal', async (members) => {
  await using sim = await settled(members)
  const warned = new Set<string>()
  for (const host of sim.hosts)
    sim.cluster(host).on('warning', ({ code }) => code === 'ROLLCALL_REMOVED' && warned.add(host))
  sim.partition(sim.hosts.slice(0, members / 2))
  await sim.run(20_371)
  sim.heal()
  await sim.run(5000)
  expect(warned.size).toBeGreaterThanOrEqual(0.75 * members)
})

describe('V3 Introductions send an unvalidated address at most three times the bytes of', () => {
  const plain = (of) => ({ claim: of, accuser: undefined, refused: false })
  const introduction = ({ self }) => ({
    kind: 'ping',
    sequence: sequence(1),
    target: self.name,
    targetInstance: self.instance,
    digest: PLAIN_DIGEST,
  })

  // Only introductions count. A seed's list is trusted, so its members also get probes and gossip until they fail.
  it.each([
    [3, 0],
    [20, 0],
    [20, 60],
    [20, 500],
  ])('a forged list of %i members, for a newcomer with %i B of metadata', async (count, metadataBytes) => {
    const town = new Town()
    const [seed, victim] = [await town.stranger('seed'), town.process('victim')]
    const forged = Array.from({ length: count }, (_, index) =>
      claim(`f${index}`, { life: 100 + index, address: { host: victim.machine.address, port: 7390 + index } }),
    ).sort((a, b) => compareNames(a.name, b.name))
    let [sent, received] = [0, 0]
    const datagram = (_, bytes) => void (received += isIntroduction(CODEC.decode(bytes).packet) ? bytes.length : 0)
    for (const { address } of forged) await victim.bind({ ...address, unref: false }, { datagram, trouble: () => {} })
    seed.whenCaught = ({ packet: { message }, from }) => {
      const { kind, nonce } = message
      if (kind === 'hello')
        seed.send(from, { kind: 'challenge', nonce, cookie: new Uint8Array(16), digest: { ...NO_DIGEST, count: 2 } })
      if (kind !== 'want' || sent > 0) return
      const page = { kind: 'page', nonce, after: '', through: forged.at(-1).name, last: true }
      sent = seed.send(from, page, ...forged.map(plain))
    }
    const newcomer = town.make('new', { seeds: [addressText(seed.address)], metadata: 'x'.repeat(metadataBytes) })
    newcomer.start().catch(() => {})
    await town.run(120_000)
    expect(received).toBeGreaterThan(0)
    expect(received).toBeLessThanOrEqual(3 * sent)
  })

  it.each([
    ['an introduction', false],
    ['an introduction with an accusation', true],
  ])('%s in the name of a silent address', async (_, accuses) => {
    await using sim = await settled(16)
    const [stranger, victim] = [sim.stranger(), sim.stranger()]
    const { self } = sim.cluster('m4')
    const sender = { name: 'forged', instance: '0000000000000bad', incarnation: 1 }
    const updates = [{ claim: { ...sender, state: 'alive', address: { host: victim.address, port: 7390 } } }]
    const { name, instance, incarnation, host, port } = self
    if (accuses) updates.push({ claim: { name, instance, incarnation, state: 'failed', address: { host, port } } })
    const bytes = new DatagramCodec().encode({ sender, message: introduction({ self }), updates })
    stranger.send('m4', bytes, { from: victim.address })
    await sim.run(60_000)
    expect(victim.inbox.bytes).toBeGreaterThan(0)
    expect(victim.inbox.bytes).toBeLessThanOrEqual(3 * bytes.length)
    expect(sim.converged()).toBe(true)
  })
})

/** Slices beside the last release. */
import { expect, it } from 'vitest'
import { ORDINARY_KEY } from '../ordinary.ts'
import { Fleet } from './fleet.ts'
import { LAST_RELEASE, LIMIT, load } from './releases.ts'

it.each([
  ['with a key', { keys: [ORDINARY_KEY] }],
  ['without a key', {}],
])('Members of both releases exchange long messages in small datagrams, %s', LIMIT, async (_title, options) => {
  const fleet = new Fleet({ ...options, mtu: 1500, suspicionFactor: 20 })
  await fleet.start('old', LAST_RELEASE)
  await fleet.start('new', 'current')
  await fleet.start('threaded', 'current', { thread: true })
  await fleet.runAll(async ({ cluster }) => {
    cluster.method('echo').handle((data) => data)
    await cluster.waitFor(3)
  })
  const echoes = await fleet.runAll(async ({ cluster }) => {
    const data = Buffer.alloc(1e6).map((_, index) => index % 251)
    const echo = ({ name }) => cluster.method('echo').call(name, data, { timeoutMs: 60_000 })
    return (await Promise.all(cluster.peers().map(echo))).map((reply) => data.equals(reply))
  })
  expect(echoes.flat()).toEqual(Array.from({ length: 6 }, () => true))
  expect(await fleet.runAll(({ cluster }) => cluster.stats().received.dropped.magic)).toEqual([0, 0, 0])
})

const SEEDS = [1, 2, 3]

async function transferMs(version, { uplink, ...network }): Promise<number> {
  const { Simulation } = load(version, 'rollcall/sim')
  const options = () => ({ suspicionFactor: 20 })
  let totalMs = 0
  for (const seed of SEEDS) {
    await using sim = new Simulation({ seed, members: 2, warm: true, checks: false, options })
    await sim.run(2000)
    sim.network(network)
    if (uplink !== undefined) sim.uplink('m0', { bytesPerSecond: uplink })
    const [near, far] = ['m0', 'm1'].map((name) => sim.cluster(name).method('save'))
    far.handle(() => 1)
    const fromMs = sim.now
    for (let call = 0; call < 10; call++)
      await sim.settle(near.call('m1', Buffer.alloc(1e6), { timeoutMs: 1e6 }), { withinMs: 1e6 })
    totalMs += sim.now - fromMs
  }
  return totalMs
}

it.each([
  ...[0.001, 0.01, 0.05, 0.2].flatMap((loss) => [{ loss }, { loss, latencyMs: 0.5 }]),
  { loss: 0.001, latencyMs: 20 },
  { reordering: { chance: 0.01, byMs: 5 }, latencyMs: 0.5 },
  { reordering: { chance: 0.1, byMs: 2 } },
  { uplink: 200_000, latencyMs: 0.5 },
  { uplink: 1_000_000, latencyMs: 40 },
])('With %j, 10 MB take at most a tenth longer than in the last release', LIMIT, async (network) => {
  expect((await transferMs('current', network)) / (await transferMs(LAST_RELEASE, network))).toBeLessThan(1.1)
})

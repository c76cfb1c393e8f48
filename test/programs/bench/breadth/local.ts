/** The calls that send nothing. */
import { Simulation } from '../../../../sim/index.ts'
import { oldestOf, ownersOf, prometheusText } from '../../../../src/index.ts'
import { ordinaryMetadata, ordinaryOptions } from '../../../ordinary.ts'
import { poolOf } from '../fixed-pool.ts'
import { ROOT } from '../../../repository.ts'
import type { End } from './ends.ts'
import { awaited, race, repeated, sink } from './race.ts'

const SIZES = [10, 200, 2000]

export async function lists({ inputs, require }: End): Promise<void> {
  const HashRing = require('hashring')
  const listOf = (names: readonly string[]) =>
    Object.freeze(
      names.map((name) =>
        Object.freeze({ name, startedAtMs: 1.7e12 + inputs.below(1e9), metadata: ordinaryMetadata(name) }),
      ),
    )
  const ringOf = (names: readonly string[]) =>
    new HashRing(Object.fromEntries(names.map((name) => [name, { weight: ordinaryMetadata(name).weight }])))
  const spread = { count: 3, zone: ({ metadata }) => metadata.zone, weight: ({ metadata }) => metadata.weight }
  const raceOwners = (title: string, members, ring): Promise<void> =>
    race(`\`ownersOf\`, ${title}`, 'hashring', [
      repeated((index) => ring.get(`user:${index}`)),
      repeated((index) => ownersOf(members, `user:${index}`)),
    ])

  for (const size of SIZES) {
    const names = inputs.podNames(size)
    const [members, ring] = [listOf(names), ringOf(names)]
    await raceOwners(`${size} members`, members, ring)
    await race(`\`ownersOf\`, three owners by zone and weight, ${size} members`, 'hashring', [
      repeated((index) => ring.range(`user:${index}`, 3)),
      repeated((index) => ownersOf(members, `user:${index}`, spread)),
    ])
    await race(`\`oldestOf\`, ${size} members`, 'one pass', [
      repeated(() => members.reduce((one, other) => (other.startedAtMs < one.startedAtMs ? other : one))),
      repeated(() => oldestOf(members)),
    ])
  }
  const names = inputs.randomNames(200)
  await raceOwners('200 members with random names', listOf(names), ringOf(names))
}

/** On a simulated member, so that no protocol runs beside the calls. */
export async function metrics({ inputs, require }: End): Promise<void> {
  const { Gauge, Registry } = require('prom-client')
  for (const size of [10, 200]) {
    const names = inputs.podNames(size)
    const sim = new Simulation({ seed: 1, members: names, warm: true, checks: false, options: ordinaryOptions })
    await sim.run(100)
    const cluster = sim.cluster(names[0] as string)
    const map = new Map(names.map((name) => [name, name]))
    await race(`\`member()\`, ${size} members`, '`Map`', [
      repeated((index) => map.get(names[index % size] as string), 1e4),
      repeated((index) => cluster.member(names[index % size] as string), 1e4),
    ])
    const registry = new Registry()
    const gauge = new Gauge({ name: 'gauge', help: 'As many series.', labelNames: ['kind'], registers: [registry] })
    const series = prometheusText(cluster.stats()).match(/^\w/gm) ?? []
    for (const index of series.keys()) gauge.set({ kind: `kind-${index}` }, index)
    await race(`\`prometheusText(stats())\`, ${size} members`, 'prom-client', [
      awaited(() => registry.metrics(), 5),
      awaited(() => prometheusText(cluster.stats()), 5),
    ])
  }
}

export async function pool({ inputs, require }: End): Promise<void> {
  const withTimeout = async (name: unknown): Promise<void> => {
    const controller = new AbortController()
    const timer = setTimeout(() => controller.abort(), 5000)
    sink.value = await Promise.resolve([name, controller.signal])
    clearTimeout(timer)
  }
  for (const size of SIZES) {
    const names = inputs.podNames(size)
    const [peers, ring] = [poolOf(ROOT, names, { hasWeights: true }), new (require('hashring'))(names)]
    const plain = [awaited(withTimeout), awaited(() => peers.run(() => 1))]
    await race(`\`pool.run()\`, ${size} peers`, 'a timer and a signal', plain, { leastCalls: 10_000 })
    await race(`\`pool.run()\` with \`key\`, ${size} peers`, 'those and hashring', [
      awaited((index) => withTimeout(ring.get(`user:${index}`))),
      awaited((index) => peers.run(() => 1, { key: `user:${index}` })),
    ])
  }
}

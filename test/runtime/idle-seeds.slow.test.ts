/** What the seeds of a running member cost, and when it warns of them. */
import { isIP } from 'node:net'
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { Cluster } from '../../src/index.ts'
import { sample } from '../full.ts'
import { systemError } from '../cluster/fakes.ts'
import { Town } from '../cluster/virtual-clusters.ts'
import { ordinaryOptions, podName, podNames } from '../ordinary.ts'

const SERVICE = 'shop.prod.svc'
const ROUND_MS = 30_000

/** Pods with an address in each family. `zone.lookUp` may be replaced, and `zone.asked` has the names that were looked up. */
async function fleet(count: number, options) {
  const town = new Town()
  const names = podNames(count)
  const processes = names.map((name) => town.process(name))
  const hostsOf = ({ machine }) => machine.addresses.map(({ host }) => host)
  const zone = {
    asked: [],
    lookUp: (name, process) => (name === SERVICE ? processes.flatMap(hostsOf) : process.lookUp(name)),
  }
  const warnings = []
  const clusters = processes.map((process, index) => {
    const ipv6 = `fd00::${index + 1}`
    town.world.network.readdress(process.machine, [process.machine.address, ipv6])
    process.resolve = async (host) => {
      process.handedOver()
      if (isIP(host) !== 0) return [host]
      zone.asked.push(host)
      return zone.lookUp(host, process)
    }
    const name = names[index]
    const cluster = new Cluster({ name, cluster: 'shop', ...ordinaryOptions(name), ...options(names) }, process)
    cluster.on('warning', ({ code, message }) => warnings.push(`${code} ${message}`))
    return cluster
  })
  await town.settled(Promise.all(clusters.map((cluster) => cluster.start())))
  await town.run(41_213)
  expect(clusters.map(({ size }) => size)).toEqual(Array(count).fill(count))
  zone.asked.length = 0
  warnings.length = 0
  return { town, clusters, zone, warnings }
}

describe('H3 An idle member among 24', () => {
  it.each(
    sample(
      [
        ['a headless service', () => ({ seeds: [SERVICE] }), 1],
        ['the names of all pods', (names) => ({ seeds: names }), 3],
        ['a dual-stack headless service', () => ({ host: '::', seeds: [SERVICE] }), 1],
        ['a headless service without its port', () => ({ port: 7946, seeds: [SERVICE] }), 1],
        ['a function with the names of all dual-stack pods', (names) => ({ host: '::', seeds: () => names }), 3],
        ['saved peers', (names) => ({ seeds: names.slice(0, 1), seedsFile: 'peers.json' }), 1],
        ['multicast', () => ({ discover: 'lan' }), 0],
      ],
      2,
    ),
  )('sends about 2 packets a second, and looks up few names, with %s', async (_, options, lookUps) => {
    const { town, clusters, zone, warnings } = await fleet(24, options)
    const packets = await town.packetsIn(2 * ROUND_MS, clusters)
    expect(packets / 24 / 60).toBeLessThan(2.7)
    expect(zone.asked.length / 24 / 2).toBeLessThanOrEqual(lookUps + 0.5)
    expect(warnings).toEqual([])
  })
})

it("H3 looks up a departed member's name in every round, and so finds it at a new address", async () => {
  const { town, clusters, zone } = await fleet(12, (names) => ({ seeds: names }))
  await town.settled(clusters[7].leave())
  const moved = town.make(podName(7), { cluster: 'shop', ...ordinaryOptions(podName(7)) }, 'elsewhere')
  zone.lookUp = (name, process) => process.lookUp(name === podName(7) ? 'elsewhere' : name).slice(0, 1)
  await town.settled(moved.start())
  await town.settled(moved.waitFor(12), 6000)
})

it('H4 merges two groups through six balancers, although those are sampled', async () => {
  const names = podNames(6)
  const roots = [names[0], names[3]]
  const balancersOf = (name) => [1, 2, 3, 4, 5, 6].map((last) => `10.96.${Number(names.indexOf(name) >= 3)}.${last}`)
  const options = (name) => ({
    ...ordinaryOptions(name),
    seedIntervalMs: 5000,
    seeds: roots.includes(name) ? [] : balancersOf(name),
  })
  const sim = new Simulation({ seed: 1, members: names, options })
  for (const root of roots) for (const balancer of balancersOf(root)) sim.forward(balancer, [root])
  await sim.run(21_713)
  for (const balancer of roots.flatMap(balancersOf)) sim.forward(balancer, roots)
  await sim.runUntil(() => sim.converged(), { withinMs: 11_000 })
})

it('H3 finds a host that returns at the default port, among many at another', async () => {
  const { town, clusters } = await fleet(12, () => ({ port: 7946, seeds: [SERVICE] }))
  await town.settled(clusters[7].leave())
  const returned = town.make(podName(7), { cluster: 'shop', ...ordinaryOptions(podName(7)) })
  await town.settled(returned.start())
  await town.settled(returned.waitFor(12), ROUND_MS + 1000)
})

/** A member whose seeds all lead to its peer. `without` runs while some have no record, and returns that time's warnings. */
async function seededBy(seeds: string[], seedIntervalMs = ROUND_MS) {
  const town = new Town()
  const [peer] = await town.members(1)
  const [host, port] = peer.self.address.split(':')
  const process = town.process('pod')
  let missing = []
  process.resolve = async (name) => {
    process.handedOver()
    if (missing.includes(name)) throw systemError('ENOTFOUND')
    return [isIP(name) === 0 ? host : name]
  }
  const cluster = new Cluster(
    { name: 'pod', cluster: 'test', seeds: seeds.map((seed) => `${seed}:${port}`), seedIntervalMs },
    process,
  )
  const warnings = []
  cluster.on('warning', ({ code, message }) => warnings.push(`${code} ${message}`))
  expect(await town.settled(cluster.start())).toMatchObject({ size: 2 })
  return async function without(names: string[], forMs: number) {
    missing = names
    await town.run(forMs)
    return warnings.splice(0)
  }
}

const lossOf = (name: string, advice = 'normal after a scale-down') =>
  expect.stringMatching(`^ROLLCALL_ADDRESS .*stopped resolving: ${name}:.*ENOTFOUND.*${advice}`)

describe('A running member', () => {
  it('warns once of a seed that stops resolving beside others, and not for a restart', async () => {
    const without = await seededBy(['shop-0', 'shop-1', 'shop-2'])
    expect(await without(['shop-2'], ROUND_MS - 787)).toEqual([])
    expect(await without([], 2 * ROUND_MS)).toEqual([])
    expect(await without(['shop-2'], 10 * ROUND_MS)).toEqual([lossOf('shop-2')])
  })

  it('warns of each further loss, also within a minute', async () => {
    const without = await seededBy(['shop-0', 'shop-1', 'shop-2'], 2000)
    for (let round = 0; round < 10; round++) {
      expect(await without(['shop-2'], 10_000)).toEqual([lossOf('shop-2')])
      expect(await without(['shop-1', 'shop-2'], 10_000)).toEqual([lossOf('shop-1')])
      expect(await without([], 10_000)).toEqual([])
    }
  })

  it('warns once of seeds that stop resolving together', async () => {
    const seeds = ['shop-0', 'shop-1', 'shop-2']
    const without = await seededBy(seeds, 2000)
    expect(await without(seeds, 30_000)).toEqual([lossOf('shop-0', 'shop-2.*cannot join')])
  })

  it('repeats the warning once a minute while no seed resolves', async () => {
    const seeds = ['shop-0', 'shop-1']
    const without = await seededBy(seeds, 2000)
    expect(await without(['shop-1'], 10_000)).toEqual([lossOf('shop-1')])
    expect(await without(seeds, 150_000)).toEqual(Array(3).fill(lossOf('shop-0', 'cannot join')))
    expect(await without(['shop-1'], 150_000)).toEqual([])
  })

  it('does not warn of a slow seeds function', async () => {
    const town = new Town()
    const [seed] = await town.members(1)
    const process = town.process('timers')
    const slowly = (resolve) => process.timer(4300, () => (process.handedOver(), resolve([seed.self.address])))
    const cluster = town.make('slow', { profile: 'local', seeds: () => new Promise(slowly) })
    const warnings = []
    cluster.on('warning', ({ message }) => warnings.push(message))
    expect(await town.settled(cluster.start({ joinTimeoutMs: 9000 }))).toMatchObject({ joined: true })
    expect(warnings).toEqual([])
  })

  it('warns that its seeds function hangs', async () => {
    let hangs = false
    const { town, warnings } = await fleet(2, (names) => ({ seeds: () => (hangs ? new Promise(() => {}) : names) }))
    hangs = true
    await town.run(5 * ROUND_MS + 1213)
    expect(warnings[0]).toMatch(/the seeds function failed: it has not answered for \d+ s/)
  })
})

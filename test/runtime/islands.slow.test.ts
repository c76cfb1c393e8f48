/** When a member warns that discovery names hosts which never reply. */
import { isIP } from 'node:net'
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { Cluster } from '../../src/index.ts'
import { Town } from '../cluster/virtual-clusters.ts'
import { ordinaryOptions, podName, podNames } from '../ordinary.ts'

const SERVICE = 'shop.prod.svc'
const WARNED_WITHIN_MS = 171_300

const hosts = (count, first = 1) => Array.from({ length: count }, (_, index) => `10.0.0.${first + index}`)
const ipv6 = (host) => `fd00::${host.split('.').at(-1)}`
const dualStack = (all) => [...all, ...all.map(ipv6)]

/** Dual-stack hosts from 10.0.0.1 on. `records` is their DNS zone, and `warnings` has those about silent hosts. */
class Site {
  readonly town = new Town()
  readonly warnings = []
  records = {}
  #processes = 0

  async start(host: number, options = {}) {
    const name = podName(this.#processes++)
    const process = this.town.process(`node-${host}`)
    this.town.world.network.readdress(process.machine, dualStack(hosts(1, host)))
    process.resolve = async (seed) => (process.handedOver(), isIP(seed) === 0 ? this.records[seed] : [seed])
    process.resolveSrv = async (seed) => (await process.resolve(seed)).map((target) => ({ host: target, port: 7390 }))
    const cluster = new Cluster(
      { name, cluster: 'shop', seeds: [SERVICE], ...ordinaryOptions(name), ...options },
      process,
    )
    cluster.on('warning', ({ message }) => /may be split/.test(message) && this.warnings.push(message))
    await this.town.settled(cluster.start())
    return cluster
  }

  async run(forMs = WARNED_WITHIN_MS) {
    await this.town.run(forMs)
    return this.warnings.splice(0)
  }
}

async function pair(records, options = {}) {
  const site = new Site()
  site.records = records
  const members = [await site.start(1, options), await site.start(2, options)]
  await site.town.settled(members[0].waitFor(options.admit === undefined ? 2 : 1))
  return Object.assign(site, { members })
}

const naming = (text, count) => Array(count).fill(expect.stringContaining(`named ${text}, where`))

describe('H8 A member warns once', () => {
  it.each([false, true])('on each of two islands (thread: %s)', async (thread) => {
    const pods = podNames(4)
    const options = (name) => ({ ...ordinaryOptions(name), seeds: () => pods, thread })
    await using sim = new Simulation({ seed: 1, members: pods, options, checks: false })
    const warnings = []
    sim.on('warning', (host, { code, message }) => warnings.push([host, code, /named (.*), where/.exec(message)?.[1]]))
    sim.partition(pods.slice(0, 2), pods.slice(2))
    await sim.run(WARNED_WITHIN_MS)
    const expected = pods.map((pod, index) => [pod, 'ROLLCALL_ADDRESS', hosts(2, index < 2 ? 3 : 1).join(', ')])
    expect(new Set(warnings.splice(0))).toEqual(new Set(expected))
    await sim.run(WARNED_WITHIN_MS)
    expect(warnings).toEqual([])
  })

  it.each([
    ['a headless service', {}],
    ['SRV records', { seeds: [`srv:${SERVICE}`] }],
    ['a dual-stack service', { host: '::' }],
    ['a service without its port', { port: 7946 }],
    ['a peer that it hides', { admit: () => false }],
  ])('with %s', async (_, options) => {
    const site = await pair({ [SERVICE]: dualStack(hosts(4)) }, options)
    expect(await site.run()).toEqual(naming('10.0.0.3, 10.0.0.4', 2))
  })

  it('with several members on each host', async () => {
    const site = new Site()
    const seeds = () => hosts(2).flatMap((host) => [`${host}:7001`, `${host}:7002`])
    for (const port of [7001, 7002]) await site.start(1, { port, seeds })
    expect(await site.run()).toEqual(naming('10.0.0.2', 2))
  })

  it('that has founded the cluster, and meets none of the later hosts', async () => {
    const site = new Site()
    site.records[SERVICE] = hosts(1)
    await site.start(1)
    site.records[SERVICE] = hosts(3)
    expect(await site.run()).toEqual(naming('10.0.0.2, 10.0.0.3', 1))
  })

  it('that only observes', async () => {
    const site = await pair({ [SERVICE]: hosts(2), all: hosts(4) })
    await site.start(9, { observe: true, seeds: ['all'] })
    expect(await site.run()).toEqual(naming('10.0.0.3, 10.0.0.4', 1))
  })
})

describe('H8 No member warns', () => {
  const spares = Object.fromEntries(hosts(5).map((host, index) => [`shop-${index}`, dualStack([host])]))

  it.each([
    ['spare hosts in a static list', {}, { seeds: hosts(5) }],
    ['spare dual-stack names in a static list', spares, { host: '::', seeds: Object.keys(spares) }],
    ['fewer silent hosts than members', { [SERVICE]: hosts(3) }, {}],
    ['fewer silent hosts than members, if those are hidden', { [SERVICE]: hosts(3) }, { admit: () => false }],
    ['one silent host with two addresses', { [SERVICE]: dualStack(hosts(3)) }, { host: '::' }],
    ['a family in which nothing replies', { [SERVICE]: [...hosts(2), 'fd00::71', 'fd00::72'] }, { host: '::' }],
    [
      'one silent host with two ports',
      {},
      { seeds: () => hosts(3).flatMap((host) => [`${host}:7390`, `${host}:7391`]) },
    ],
  ])('of %s', async (_, records, options) => {
    expect(await (await pair(records, options)).run()).toEqual([])
  })

  it('of other addresses of the members', async () => {
    const site = await pair({ [SERVICE]: hosts(2).map(ipv6) }, { host: '::' })
    expect(await site.run()).toEqual([])
  })

  it.each([30_000, 10_000])(
    'of pods that are in DNS long before their members start (rounds of %i ms)',
    async (seedIntervalMs) => {
      const site = await pair({ [SERVICE]: hosts(2) }, { seedIntervalMs })
      site.records[SERVICE] = hosts(5)
      await site.town.run(91_700)
      for (const host of [3, 4, 5]) await site.start(host, { seedIntervalMs })
      expect(await site.run(91_700)).toEqual([])
    },
  )

  it('of silent hosts that keep being replaced', async () => {
    const site = await pair({ [SERVICE]: hosts(2) })
    for (const first of [10, 20, 30]) {
      site.records[SERVICE] = [...hosts(2), ...hosts(3, first)]
      expect(await site.run(71_300)).toEqual([])
    }
  })

  it('of hosts that were named only just before a long stall', async () => {
    const pods = podNames(2)
    const options = (name) => ({ ...ordinaryOptions(name), seeds: () => hosts(4) })
    await using sim = new Simulation({ seed: 1, members: pods, options, checks: false })
    const warnings = []
    sim.on('warning', (_, { message }) => warnings.push(message))
    await sim.run(11_300)
    for (const pod of pods) sim.pause(pod, WARNED_WITHIN_MS)
    await sim.run(WARNED_WITHIN_MS + 11_300)
    expect(warnings.filter((message) => /may be split/.test(message))).toEqual([])
  })

  it('of departed members that stay in DNS', async () => {
    const site = await pair({ [SERVICE]: hosts(2) })
    const others = [await site.start(3), await site.start(4)]
    for (const other of others) await site.town.settled(other.leave())
    site.records[SERVICE] = hosts(4)
    expect(await site.run()).toEqual([])
  })

  it('of observers behind the same service', async () => {
    const site = await pair({ [SERVICE]: hosts(5) })
    for (const host of [3, 4, 5]) await site.start(host, { observe: true })
    expect(await site.run()).toEqual([])
  })

  it('before it has joined, since it has warned that no seed replies', async () => {
    const site = new Site()
    site.records[SERVICE] = hosts(3)
    await site.start(1)
    expect(await site.run()).toEqual([])
  })
})

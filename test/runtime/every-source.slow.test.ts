/** Every source of seeds, in each situation that months of running bring. Each process has a new name, as by default. */
import { describe, expect, it } from 'vitest'
import { Cluster } from '../../src/index.ts'
import { systemError } from '../cluster/fakes.ts'
import { Town } from '../cluster/virtual-clusters.ts'
import { IS_FULL, sample } from '../full.ts'
import { ordinaryOptions, podName } from '../ordinary.ts'

const SEED = '10.0.0.1'
const DEAD = '10.0.9.9'
const HOUR_MS = 3_600_000

/** The options of all members. `m0` is the only seed that runs. */
const SOURCES = {
  'a list that begins with the seed': () => ({ seeds: [SEED, DEAD] }),
  'a list that ends with the seed': () => ({ seeds: [DEAD, SEED] }),
  'a DNS name': () => ({ seeds: ['m0'] }),
  'a DNS name beside an address': () => ({ seeds: [DEAD, 'm0'] }),
  'an SRV record': () => ({ seeds: ['srv:_shop._udp.m0'] }),
  'a function': (site) => ({ seeds: () => site.answer(() => [SEED]) }),
  'a function beside saved peers': (site) => ({ seeds: () => site.answer(() => ['m0']), seedsFile: 'peers.json' }),
  multicast: () => ({ discover: 'lan' }),
  // Only the first process on each host has a seed.
  'saved peers': (_, isFirst) => ({ seedsFile: 'peers.json', seeds: isFirst ? [SEED] : [] }),
}

class Site {
  readonly town = new Town()
  readonly members: Cluster[] = []
  /** Lookups, calls of the function, multicast and reads of the file fail. A list of addresses cannot. */
  isFailing = false
  calls = 0
  #source
  #processes = 0

  constructor(source) {
    this.#source = source
  }

  get sizes(): number[] {
    return this.members.map(({ size }) => size)
  }

  async answer(result) {
    this.calls++
    if (this.isFailing) throw systemError('EAI_AGAIN')
    return await result()
  }

  start(index: number): void {
    const process = this.town.process(`m${index}`)
    const [lookUp, storedFile, multicast] = ['lookUp', 'storedFile', 'multicast'].map((key) =>
      process[key].bind(process),
    )
    process.lookUp = (host) => lookUp(this.isFailing && host === 'm0' ? 'unknown' : host)
    process.storedFile = (path) => {
      const file = storedFile(path)
      return {
        ...file,
        read: (limit) => file.read(limit).then((text) => (this.isFailing ? Promise.reject(systemError('EIO')) : text)),
      }
    }
    process.multicast = (group, handlers) =>
      multicast(group, { ...handlers, datagram: (...given) => this.isFailing || handlers.datagram(...given) })
    const name = podName(this.#processes++)
    const source = this.#source(this, this.members[index] === undefined)
    const cluster = new Cluster({ name, cluster: 'shop', port: 7390, ...ordinaryOptions(name), ...source }, process)
    this.members[index] = cluster.on('warning', () => {})
    void cluster.start()
  }

  async form(count: number): Promise<this> {
    for (let index = 0; index < count; index++) this.start(index)
    await this.town.run(41_317)
    expect(this.sizes).toEqual(Array(count).fill(count))
    return this
  }

  async restart(indexes: number[], downMs: number): Promise<void> {
    await this.town.settled(Promise.all(indexes.map((index) => this.members[index].leave())))
    await this.town.run(downMs)
    for (const index of indexes) this.start(index)
  }

  async expectWholeAfter(ms: number): Promise<void> {
    await this.town.run(ms)
    expect(this.sizes).toEqual(this.members.map(() => this.members.length))
  }
}

describe.each(Object.entries(SOURCES))('H3 With %s,', (_, source) => {
  it.each(sample([2, 7, 50], 2))('a restarted seed rejoins %i members at once', async (count) => {
    const site = await new Site(source).form(count)
    await site.restart([0], 10_113)
    await site.expectWholeAfter(3000)
  })

  it.runIf(IS_FULL)('a member that has been alone for an hour finds the seed at once when it is back', async () => {
    const site = await new Site(source).form(2)
    await site.restart([0], HOUR_MS + 713)
    await site.expectWholeAfter(3000)
  })

  it('a seed that restarts while the source fails rejoins soon after that', async () => {
    const site = await new Site(source).form(4)
    site.isFailing = true
    await site.restart([0], 3113)
    await site.town.run(9017)
    expect(Math.min(...site.sizes.slice(1))).toBeGreaterThanOrEqual(3)
    site.isFailing = false
    await site.expectWholeAfter(5500)
  })

  it('members that all start while the source fails meet soon after that', async () => {
    const site = await new Site(source).form(3)
    site.isFailing = true
    await site.restart([0, 1, 2], 3113)
    await site.town.run(19_017)
    site.isFailing = false
    await site.expectWholeAfter(5500)
  })

  it.runIf(IS_FULL)('a cluster that was off for a weekend forms again', async () => {
    const site = await new Site(source).form(4)
    await site.restart([0, 1, 2, 3], 62 * HOUR_MS + 713)
    await site.expectWholeAfter(3000)
  })
})

describe.each([false, true])('A lone member whose seeds function fails: %s,', (isFailing) => {
  it('calls it each round for half a minute, and in the end each seedIntervalMs', async () => {
    const site = new Site(SOURCES['a function'])
    site.isFailing = isFailing
    site.start(0)
    await site.town.run(29_900)
    expect(site.calls).toBeGreaterThanOrEqual(12)
    await site.town.run(300_000)
    site.calls = 0
    await site.town.run(600_000)
    expect(site.calls).toBeOneOf([18, 19, 20, 21])
  })
})

it('A member that is alone again calls its seeds function each round again', async () => {
  const site = new Site(SOURCES['a function'])
  site.start(0)
  await site.town.run(400_313)
  site.start(1)
  await site.expectWholeAfter(100)
  await site.town.settled(site.members[1].leave())
  site.calls = 0
  await site.town.run(25_000)
  expect(site.calls).toBeGreaterThanOrEqual(9)
})

import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { assign } from '../../../src/features/tasks/assignment.ts'
import { catalogOf } from '../../../src/features/tasks/catalog.ts'
import { idOf, listOf } from '../../../src/features/tasks/keys.ts'
import { podNames } from '../../ordinary.ts'

const IDS = Array.from({ length: 120 }, (_, key) => idOf('poll', key))
const NAMES = podNames(12)
const RUNS = { seed: 1, numRuns: 100 }

function finished(job) {
  for (;;) {
    const { done, value } = job.next()
    if (done) return value
  }
}

function hostOf(name, ids, { weight = 1, held = [], tasks = 'poll' } = {}) {
  const rank = idOf(tasks, name) / Number.MAX_SAFE_INTEGER
  const holdings = { version: Math.sign(held.length), entries: held }
  return { name, list: listOf(Float64Array.from(ids).sort()), weight, rank, holdings, isFailing: false }
}

/** The hosts after they have carried out one assignment. */
function step(hosts) {
  const lists = [...new Map(hosts.map(({ list }) => [list.digest, list])).values()]
  const assignment = finished(assign(hosts, finished(catalogOf(lists)), false))
  return hosts.map((host) => {
    const { version, entries } = host.holdings
    const claims = new Set(assignment.shareOf(host.name).claims)
    const held = [...new Set([...entries.filter((id) => claims.has(id)), ...claims])]
    return { ...host, holdings: { version: version || Math.sign(held.length), entries: held } }
  })
}

const ownersOf = (hosts) => new Map(hosts.flatMap(({ name, holdings }) => holdings.entries.map((id) => [id, name])))
const loadOf = ({ holdings }) => holdings.entries.length

function settled(hosts) {
  for (let round = 0; round < 10; round++) {
    const next = step(hosts)
    if (next.every(({ holdings }, at) => `${holdings.entries}` === `${hosts[at].holdings.entries}`)) return hosts
    hosts = next
  }
  return expect.unreachable('the keys keep moving')
}

/** For each key that had an owner and has another now: the two. */
function movesOf(before, after) {
  const owners = ownersOf(after)
  return [...ownersOf(before)].flatMap(([id, from]) => (owners.get(id) === from ? [] : { from, to: owners.get(id) }))
}

const weight = fc.constantFrom(1, 1, 0.5, 2, 3, 8)
const list = fc.oneof(fc.constant(IDS.slice(0, 40)), fc.subarray(IDS.slice(0, 40), { minLength: 1 }))
const several = (item) => fc.array(item, { minLength: 2, maxLength: NAMES.length, size: 'max' })

/** Hosts with one list, of which each key is held by any host, or by none. */
const equalLists = (weights) =>
  fc
    .tuple(several(weights), fc.array(fc.nat(NAMES.length), { minLength: 1, maxLength: IDS.length, size: 'max' }))
    .map(([all, holders]) => {
      const ids = IDS.slice(0, holders.length)
      const heldBy = (host) => ids.filter((_, key) => holders[key] === host)
      return all.map((each, host) => hostOf(NAMES[host], ids, { weight: each, held: heldBy(host) }))
    })

describe('With equal lists', () => {
  it('loads differ by at most one, after the fewest moves', async () => {
    const property = fc.property(equalLists(fc.constant(1)), (hosts) => {
      const after = step(hosts)
      const keys = hosts[0].list.ids.length
      const loads = after.map(loadOf)
      expect(Math.max(...loads) - Math.min(...loads)).toBeLessThanOrEqual(1)
      // The most loaded hosts keep the remainder.
      const shareAt = (place) => Math.floor(keys / hosts.length) + Number(place < keys % hosts.length)
      const excess = hosts.map(loadOf).toSorted((one, other) => other - one)
      const needed = excess.reduce((sum, load, place) => sum + Math.max(0, load - shareAt(place)), 0)
      const followers = keys < hosts.length ? keys : 0
      expect(movesOf(hosts, after).length).toBeLessThanOrEqual(Math.max(needed, followers))
    })
    await fc.assert(property, RUNS)
  })

  it('loads follow the weights, and no host both gives and takes', async () => {
    const property = fc.property(equalLists(weight), (hosts) => {
      const after = step(hosts)
      const moves = movesOf(hosts, after)
      // Some number of keys for each unit of weight is within one key of every load.
      const most = Math.min(...after.map((host) => (loadOf(host) + 1) / host.weight))
      for (const host of after) expect((loadOf(host) - 1) / host.weight).toBeLessThan(most)
      expect(moves.filter(({ from }) => moves.some(({ to }) => to === from))).toEqual([])
      expect(ownersOf(step(after))).toEqual(ownersOf(after))
    })
    await fc.assert(property, RUNS)
  })

  it("a leave moves only that host's keys, and a join only what the newcomer gets", async () => {
    const property = fc.property(equalLists(weight), weight, (given, own) => {
      const hosts = settled(given)
      const [leaver, ...others] = hosts
      expect(movesOf(hosts, settled(others)).filter(({ from }) => from !== leaver.name)).toEqual([])
      const joined = settled([...hosts, hostOf('newcomer', leaver.list.ids, { weight: own })])
      expect(movesOf(hosts, joined).filter(({ to }) => to !== 'newcomer')).toEqual([])
    })
    await fc.assert(property, RUNS)
  })
})

describe('With any lists', () => {
  const anyLists = (weights) =>
    several(fc.tuple(list, weights)).map((all) =>
      all.map(([ids, each], host) => hostOf(NAMES[host], ids, { weight: each })),
    )

  /** They join one by one. */
  const grown = (hosts) => hosts.reduce((before, host) => settled([...before, host]), [])

  it('each key is on one host that has set it, and could not move to one with two fewer for its weight', async () => {
    const property = fc.property(fc.oneof(anyLists(fc.constant(1)), anyLists(weight)), (given) => {
      const hosts = grown(given)
      const all = new Set(hosts.flatMap((host) => [...host.list.ids]))
      expect(Float64Array.from(hosts.flatMap(({ holdings }) => holdings.entries)).sort()).toEqual(
        Float64Array.from(all).sort(),
      )
      for (const host of hosts) {
        const { entries } = host.holdings
        const isLighter = (other) => (loadOf(other) + 1) / other.weight <= (loadOf(host) - 1) / host.weight
        expect(entries.filter((id) => !host.list.ids.includes(id))).toEqual([])
        for (const other of hosts.filter(isLighter))
          expect(entries.filter((id) => other.list.ids.includes(id))).toEqual([])
      }
    })
    await fc.assert(property, RUNS)
  })

  it('the order of the hosts does not matter', async () => {
    const property = fc.property(anyLists(weight), ([newcomer, ...others]) => {
      const hosts = [...settled(others), newcomer]
      expect(ownersOf(step(hosts.toReversed()))).toEqual(ownersOf(step(hosts)))
    })
    await fc.assert(property, RUNS)
  })
})

it.each([
  [[1, 1, 1, 1.01], 0.2, 0.3],
  [[1, 1, 2, 4], 0.45, 0.65],
])('Names with one key each are spread over the weights %j', (weights, least, most) => {
  const isOnLast = (tasks) =>
    loadOf(settled(weights.map((each, host) => hostOf(NAMES[host], [1], { weight: each, tasks }))).at(-1)) === 1
  const share = Array.from({ length: 400 }, (_, job) => `job-${job}`).filter(isOnLast).length / 400
  expect(share).toBeGreaterThan(least)
  expect(share).toBeLessThan(most)
})

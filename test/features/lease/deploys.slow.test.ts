/** A singleton job through deploys, at the public API. */
import { describe, expect, it, vi } from 'vitest'
import { metricFamilies, prometheusText } from '../../../src/index.ts'
import { KEYS, LeaseWorld } from './world.ts'

const MODES = [
  ['inline', {}],
  ['with the thread and keys', { thread: true, keys: KEYS }],
]
const names = (count) => Array.from({ length: count }, (_, index) => `m${index}`)
const sleep = (sim, ms) => new Promise((resolve) => sim.at(sim.now + ms, resolve))
const aborted = (signal) => new Promise((resolve) => signal.addEventListener('abort', resolve))

describe.each(MODES)('A leave, %s,', (_title, options) => {
  /** `a` holds the lease and runs `job`, while `b` and `c` compete. */
  async function running(job) {
    const world = new LeaseWorld({ campaigns: false, options: () => options })
    await world.sim.run(4100)
    world.campaign('a')
    world.leases.get('a').on('gain', (term) => job(term, world))
    await world.nextHolder()
    for (const name of ['b', 'c']) world.campaign(name)
    await world.sim.run(500)
    return world
  }

  async function handoverMs(world) {
    const since = world.sim.now
    await world.nextHolder(20_000, 'a')
    return world.sim.now - since
  }

  it.each([300, 9000])('keeps the term while the job needs %i ms to finish', async (ms) => {
    await using world = await running(({ signal }, { sim }) => aborted(signal).then(() => sleep(sim, ms)))
    const left = world.sim.cluster('a').leave({ timeoutMs: 10_000 })
    expect([world.gains[0].signal.aborted, world.holders]).toEqual([true, []])
    expect((await handoverMs(world)) - ms).toSatisfy((lateMs) => lateMs >= 0 && lateMs < 100)
    expect(await world.sim.settle(left)).toEqual({ spread: true })
    expect(world.warnings).toEqual([])
  })

  it('hands over near its timeout, with a warning, if the job never ends', async () => {
    await using world = await running(() => new Promise(() => {}))
    void world.sim.cluster('a').leave()
    expect(await handoverMs(world)).toSatisfy((ms) => ms > 7800 && ms < 8000)
    expect(world.warnings).toEqual([expect.stringMatching(/^a: .*gain handler was still running/)])
  })

  it.each(['release', 'leave'])('ends although the job awaits %s()', async (method) => {
    let hasEnded = false
    await using world = await running(async ({ signal }, { sim, leases }) => {
      await aborted(signal)
      await (method === 'release' ? leases.get('a').release() : sim.cluster('a').leave())
      hasEnded = true
    })
    void world.sim.cluster('a').leave()
    expect(await handoverMs(world)).toBeLessThan(method === 'release' ? 100 : 8000)
    await world.sim.runUntil(() => hasEnded, { withinMs: 1000 })
  })

  it('is cut short by close()', async () => {
    await using world = await running(() => new Promise(() => {}))
    void world.sim.cluster('a').leave({ timeoutMs: 10_000 })
    await world.sim.run(100)
    void world.sim.cluster('a').close()
    expect(await handoverMs(world)).toBeLessThan(100)
  })
})

describe('A busy member', () => {
  const options = () => ({ thread: true })

  it.each([1, 2, 3, 4])('leaves a vacancy to an idle one (seed %i)', async (seed) => {
    await using world = new LeaseWorld({ seed, options })
    const holder = await world.nextHolder()
    const [busy, idle] = ['a', 'b', 'c'].filter((name) => name !== holder)
    world.sim.blockService(busy, 20_000)
    await world.sim.run(3000)
    world.sim.leave(holder)
    expect(await world.nextHolder(100, holder)).toBe(idle)
  })

  it.each([
    ['when it runs again', 4000, 1100],
    ['after a lease', 20_000, 8000],
  ])('begins a term that nobody else wants %s', async (_title, blockMs, withinMs) => {
    await using world = new LeaseWorld({ voters: ['a'], members: ['a', 'b'], options })
    const holder = await world.nextHolder()
    world.sim.blockService(holder === 'a' ? 'b' : 'a', blockMs)
    await world.sim.run(3000)
    world.release(holder)
    await world.sim.run(900)
    expect(world.holders).toEqual([])
    await world.nextHolder(withinMs - 900)
  })
})

describe.each(MODES)('A late handler, %s,', (_title, options) => {
  it.each([
    ['gets the current term, and so does a second one', () => {}, 2],
    ['does not get one whose token was read', (lease) => lease.token, 0],
  ])('%s', async (_what, before, calls) => {
    await using world = new LeaseWorld({ campaigns: false, options: () => options })
    await world.sim.run(4100)
    const lease = world.sim.cluster('a').lease('job', { voters: ['a', 'b', 'c'] })
    await world.sim.run(200)
    before(lease)
    const terms = []
    lease.on('gain', (term) => terms.push(term))
    await world.sim.run(100)
    lease.on('gain', (term) => terms.push(term))
    await world.sim.run(10_000)
    expect(terms.map(({ token }) => token)).toEqual(Array(calls).fill(lease.token))
  })
})

it('A handler that replaces another does not run the job twice in one term', async () => {
  await using world = new LeaseWorld({ campaigns: false })
  await world.sim.run(4100)
  const calls = []
  const [first, second] = ['first', 'second'].map((name) => () => calls.push(name))
  const lease = world.sim
    .cluster('a')
    .lease('job', { voters: ['a', 'b', 'c'] })
    .on('gain', first)
  await world.sim.run(1000)
  lease.off('gain', first).on('gain', second)
  await world.sim.run(10_000)
  expect(calls).toEqual(['first'])
})

it('A job may add as many listeners to its signal as to any other', async () => {
  await using world = new LeaseWorld({ campaigns: false })
  await world.sim.run(4100)
  let signal
  world.sim
    .cluster('a')
    .lease('job', { voters: ['a', 'b', 'c'] })
    .on('gain', (term) => void (signal = term.signal))
  await world.sim.run(1000)
  using warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  for (let count = 0; count < 10; count++) signal.addEventListener('abort', () => count)
  expect(warn).not.toHaveBeenCalled()
})

describe.each([
  [2, {}],
  [50, { keys: KEYS }],
])('Among %i members, the holder', (count, options) => {
  const members = names(count)
  const voters = members.slice(0, count === 2 ? 1 : 3)
  const hints = (world) => [...new Set(world.sim.running.map((name) => world.leases.get(name).holder))]

  it('is known to all, and so is the next one within a quarter of a lease', async () => {
    await using world = new LeaseWorld({ members, voters, options: () => options })
    const first = await world.nextHolder()
    await world.sim.run(1000)
    expect(hints(world)).toEqual([first])
    world.release(first)
    world.campaign(first)
    await world.sim.runUntil(() => world.gains.length === 2, { withinMs: 200 })
    await world.sim.run(1000)
    expect(hints(world)).toEqual(world.holders)
  })
})

it('A watcher follows the holder, never holds, and forgets the holder when it is cut off', async () => {
  await using world = new LeaseWorld({
    members: ['a', 'b', 'c', 'w'],
    overrides: { w: { candidate: false }, c: { candidate: 'false' } },
  })
  await world.sim.run(1)
  const seen = []
  world.leases.get('w').on('holder', (holder) => seen.push(holder))
  const first = await world.nextHolder()
  await world.sim.run(100)
  world.release(first)
  const second = await world.nextHolder(200)
  await world.sim.run(100)
  expect(seen).toEqual([first, undefined, second])

  world.sim.partition(['w'])
  await world.sim.run(4000)
  expect(seen.slice(3)).toEqual([undefined])

  world.sim.heal()
  world.release(second)
  await world.sim.run(20_000)
  expect(world.gains.map(({ name }) => name).toSorted()).toEqual(['a', 'b'])
  expect(() => world.sim.cluster('w').lease('job', { voters: ['a', 'b', 'c'] })).toThrow(/candidate: false/)
})

it('A voter is voting once its lease has passed and its store is loaded', async () => {
  await using world = new LeaseWorld({ members: ['a', 'b', 'c', 'x'], hasStore: true, campaigns: false })
  const voting = () => world.sim.hosts.filter((name) => world.leases.get(name).isVoting)
  world.disks.c.fails = true
  await world.sim.run(3900)
  expect(voting()).toEqual([])
  await world.sim.run(200)
  expect(voting()).toEqual(['a', 'b'])
  world.disks.c.fails = false
  await world.sim.run(1100)
  expect(voting()).toEqual(['a', 'b', 'c'])
})

it('The metrics show who holds a lease, and its terms', async () => {
  await using world = new LeaseWorld()
  await world.sim.run(100)
  expect(world.sim.cluster('a').stats().leases).toEqual({ job: { held: 0, vacant: 1, voting: 0, terms: 0 } })
  const holder = await world.nextHolder()
  await world.sim.run(100)
  for (const name of world.sim.hosts) {
    const held = Number(name === holder)
    expect(world.sim.cluster(name).stats().leases).toEqual({ job: { held, vacant: 0, voting: 1, terms: held } })
  }
  expect(prometheusText(world.sim.cluster(holder).stats(), { labels: { lease: 'mine' } })).toContain(
    'rollcall_lease_terms_total{lease="mine",lease_name="job"} 1',
  )
  const stats = world.sim.cluster(holder).stats()
  const labels = { lease_name: 'mine' }
  const text = prometheusText([{ stats, labels }, { stats }])
  expect(text).toContain('rollcall_joined{lease_name="mine"} 1')
  expect(text).toContain('rollcall_lease_held{lease_name="mine",rollcall_lease_name="job"} 1')
  expect(text).toContain('rollcall_lease_held{lease_name="job"} 1')
  const held = metricFamilies({ labels }).find(({ name }) => name === 'rollcall_lease_held')
  expect(held.labelNames).toEqual(['lease_name', 'rollcall_lease_name'])
})

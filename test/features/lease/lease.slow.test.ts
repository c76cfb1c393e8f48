import { describe, expect, it, vi } from 'vitest'
import { Cluster } from '../../../src/index.ts'
import { KEYS, LeaseWorld, type WorldOptions } from './world.ts'

describe.each([
  ['inline', {}],
  ['with the thread and keys', { thread: true, keys: KEYS }],
])('A lease %s', (_title, options) => {
  const create = (more?: WorldOptions) => new LeaseWorld({ options: () => options, ...more })

  it.each(['crash', 'pause', 'partition'])(
    'has one holder at a time, and fails over within leaseMs + 10 % after a %s',
    async (fault) => {
      await using world = create()
      const holder = await world.nextHolder(4400)
      await world.sim.run(1010)
      if (fault === 'partition') world.sim.partition([holder])
      else world.sim[fault](holder, 10_000)
      await world.nextHolder(4400, holder)
      expect(world.gains[0].signal.aborted).toBe(true)
    },
  )

  it.each(['release', 'leave', 'close'])('passes to a non-voter within 100 ms of %s()', async (method) => {
    await using world = create({ members: ['a', 'b', 'c', 'x'], campaigns: false })
    await world.sim.run(4100)
    world.campaign('a')
    await world.nextHolder(100)
    world.campaign('x')
    await world.sim.run(500)
    const done = (method === 'release' ? world.leases.get('a') : world.sim.cluster('a'))[method]()
    expect(world.holders).toEqual([])
    expect(world.gains[0].signal.reason).toMatchObject({ code: 'ROLLCALL_LEASE' })
    expect(await world.nextHolder(100)).toBe('x')
    await world.sim.settle(done)
  })

  it('stays with its holder under 20 % loss', async () => {
    await using world = create({ network: { loss: 0.2 } })
    await world.sim.run(30_000)
    expect(world.gains.map(({ signal }) => signal.aborted)).toEqual([false])
    expect(world.warnings).toEqual([])
  })

  it('has rising tokens with a store, although all voters restart in the past', async () => {
    await using world = create({ hasStore: true, leaseMs: 500 })
    await world.sim.run(1000)
    for (const name of world.sim.hosts) {
      world.sim.setWallClock(name, 1000)
      world.sim.restart(name)
    }
    await world.sim.run(3000)
    expect(world.gains[1].token).toBeGreaterThan(world.gains[0].token)
  })
})

it('A busy holder keeps the lease, and a hung one loses it', async () => {
  await using world = new LeaseWorld({ leaseMs: 1000, options: () => ({ thread: true, hungAfterMs: 5000 }) })
  await world.sim.run(1500)
  const [{ name, token, signal }] = world.gains
  world.sim.blockService(name, 8000)
  await world.sim.run(5000)
  expect(world.leases.get(name).token).toBe(token)
  await world.nextHolder(1500, name)
  await world.sim.run(3000)
  expect(signal.aborted).toBe(true)
})

const withStore = (store: object) => ({ overrides: { b: { store: { load() {}, save() {}, ...store } } } })
const fail = () => Promise.reject(new Error('disk full'))

it.each([
  [{ members: ['a'] }, [/^a: .*no majority: "b" is not a member.*2 of 2/m]],
  [{ overrides: { b: { leaseMs: 600 } } }, [/^a: .*different settings on "b"/m, /^b: .*different settings on "a"/m]],
  [{ overrides: { b: { voters: ['a', 'b', 'c'] } } }, [/^a: .*"b" has different settings/m]],
  [withStore({ load: fail }), [/^b: .*store\.load.*disk full/m]],
  [withStore({ load: () => '' }), [/^b: .*must return a saved token/m]],
  [withStore({ save: fail }), [/^b: .*store\.save.*disk full/m, /"b" has a failing store/]],
  [withStore({ save: () => new Promise(() => {}) }), [/"b" is waiting for its store/]],
])('Without a majority there is no holder, and a warning gives the reason (%#)', async (options, patterns) => {
  await using world = new LeaseWorld({ voters: ['a', 'b'], leaseMs: 500, ...options })
  await world.sim.run(5000)
  expect(world.gains).toEqual([])
  for (const pattern of patterns) expect(world.warnings.join('\n')).toMatch(pattern)
})

it('Leases that are opened after start() are independent, and call only current handlers', async () => {
  await using world = new LeaseWorld({ voters: ['a'], leaseMs: 100 })
  await world.nextHolder()
  const [always, once, removed] = [vi.fn(), vi.fn(), vi.fn()]
  const lease = world.sim.cluster('a').lease('other', { voters: ['a'], leaseMs: 100 })
  lease.on('gain', always).once('gain', once).on('gain', removed).off('gain', removed)
  world.release('a')
  world.sim.at(500, () => world.sim.pause('a', 200))
  await world.sim.run(1000)
  expect([always, once, removed].map(({ mock }) => mock.calls.length)).toEqual([2, 1, 0])
  expect(world.holders).toEqual([])
})

it('lease() checks its arguments, its limit and the state', async () => {
  const code = (name: string) => expect.objectContaining({ code: `ROLLCALL_${name}` })
  const cluster = new Cluster()
  const voters = ['a', 'b']
  const wrong = [
    undefined,
    {},
    { voters: 3 },
    { voters: [] },
    { voters: ['a', 'a'] },
    { voters, leaseMs: 99 },
    { voters, store: {} },
  ]
  for (const options of wrong) expect(() => cluster.lease('job', options)).toThrow(code('OPTIONS'))
  expect(() => cluster.lease('', { voters })).toThrow(code('OPTIONS'))
  const lease = cluster.lease('job', { voters })
  expect(cluster.lease('job', { voters: 'b, a', leaseMs: '4s' })).toBe(lease)
  expect(() => cluster.lease('job', { voters: ['a'] })).toThrow(code('OPTIONS'))
  expect(() => lease.on('loss', () => {})).toThrow(code('OPTIONS'))
  await lease.release()
  expect(cluster.lease('job', { voters })).not.toBe(lease)
  for (let count = 1; count < 256; count++) cluster.lease(`job-${count}`, { voters })
  expect(() => cluster.lease('more', { voters })).toThrow(code('LIMIT'))
  await cluster.close()
  expect(() => cluster.lease('job', { voters })).toThrow(code('STATE'))
  expect(() => new Cluster({ observe: true, seeds: ['127.0.0.1'] }).lease('job', { voters })).toThrow(code('STATE'))
})

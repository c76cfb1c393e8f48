/** Keys are spread evenly, and stay where they are. */
import { describe, expect, it } from 'vitest'
import { createTasks } from '../../../src/features/tasks/index.ts'
import { IS_FULL } from '../../full.ts'
import { answersNode } from '../../sim/node/hosts.ts'
import { startMembers } from '../../support/members.ts'
import { hostsOf, NAMES, urls } from './hosts.ts'
import { STEADY } from './spans.ts'
import { idle } from './start.ts'

answersNode()

const [A, B, C] = NAMES
const spreadOf = (loads) => Math.max(...loads) - Math.min(...loads)
const startsSince = ({ spans }, since) => spans.filter(({ from }) => from > since)

it.each([
  [2, 1],
  [5, 6],
  [7, 100],
  [IS_FULL ? 50 : 20, 130],
])(
  "Among %i hosts with %i keys, a leave or crash moves only that host's, and a join only its own",
  async (members, count) => {
    await using hosts = hostsOf({ members: members + 1, keys: () => urls(count), warm: true })
    const { sim } = hosts
    await sim.run(2000)
    for (const end of ['leave', 'crash']) {
      const [since, host] = [sim.now, sim.running.findLast((each) => hosts.runningOn(each).length > 0)]
      const own = hosts.runningOn(host)
      sim[end](host)
      await sim.run(5000)
      expect(new Set(startsSince(hosts, since).map(({ key }) => key))).toEqual(new Set(own))
      expect([startsSince(hosts, since).length, spreadOf(hosts.loads()) <= 1]).toEqual([own.length, true])
    }
    const since = sim.now
    sim.add(NAMES[60])
    await sim.run(2000)
    expect(startsSince(hosts, since).map(({ key }) => key)).toEqual(hosts.runningOn(NAMES[60]))
    expect(spreadOf(hosts.loads())).toBeLessThanOrEqual(1)
  },
)

it('A rolling deployment starts each key about twice', async () => {
  const keys = urls(60)
  await using hosts = hostsOf({ members: 6, warm: true, options: () => ({ seeds: [A, B, C] }) })
  await hosts.sim.run(2000)
  for (const host of hosts.sim.running) await hosts.redeploy(host)
  expect(hosts.measure(keys, 2000).starts).toBeLessThanOrEqual(2.1 * keys.length)
})

describe('Hosts that reload one by one', () => {
  async function reload(hosts, keys) {
    const since = hosts.sim.now
    for (const host of hosts.sim.running) {
      hosts.set(host, keys)
      await hosts.sim.run(2000)
    }
    await hosts.sim.run(16_000)
    return startsSince(hosts, since).map(({ key }) => key)
  }

  it('restart no old key for an import', async () => {
    await using hosts = hostsOf({ members: 5, keys: () => urls(50), warm: true })
    await hosts.sim.run(2000)
    expect(new Set(await reload(hosts, urls(250)))).toEqual(new Set(urls(200, 50)))
    expect(hosts.loads()).toEqual([50, 50, 50, 50, 50])
  })

  it('restart no other key for one that is replaced', async () => {
    await using hosts = hostsOf({ members: 8, keys: () => urls(32), warm: true })
    await hosts.sim.run(2000)
    for (let from = 1; from <= 3; from++) {
      const started = await reload(hosts, urls(32, from))
      expect(started.filter((key) => urls(31, from).includes(key))).toEqual([])
      expect(spreadOf(hosts.loads())).toBe(0)
    }
  })

  it('are balanced although their lists never agree', async () => {
    await using hosts = hostsOf({ members: 2, keys: (host) => [host], warm: true })
    await hosts.sim.run(2000)
    for (let round = 0; round < 10; round++) {
      for (const host of [A, B]) {
        hosts.set(host, [`${host} ${round}`, ...urls(60)])
        await hosts.sim.run(1000)
      }
    }
    expect(spreadOf(hosts.loads())).toBeLessThanOrEqual(5)
  })
})

it.each([
  [[1, 1, 2, 4]],
  [['0.5', '0.5', '1', '2']],
  [[2 ** 33, 2 ** 33, 2 ** 34, 2 ** 35]],
  [[1e-6, 1e-6, 2e-6, 4e-6]],
])('The weights %j share 80 keys', async (weights) => {
  await using hosts = hostsOf({ members: 1, keys: () => urls(80), weight: (host) => weights[NAMES.indexOf(host)] })
  for (const host of NAMES.slice(1, 4)) {
    await hosts.sim.run(1000)
    hosts.sim.add(host)
  }
  await hosts.sim.run(1000)
  expect(hosts.loads()).toEqual([10, 10, 20, 40])
})

it.each([0, -1, Infinity, Number.NaN, 'heavy', null, true])('The weight %j is refused', async (weight) => {
  const { members } = await startMembers({ members: 1 })
  expect(() => createTasks(members[0], 'poll', idle, { weight })).toThrow(/weight must be a positive number/)
})

it('Names with one key each are spread, although hosts start and reload one by one', async () => {
  const service = ({ cluster }) =>
    Array.from({ length: 24 }, (_, job) => {
      const tasks = createTasks(cluster, `job-${job}`, idle)
      tasks.set(['only'])
      return tasks
    })
  const { sim } = await startMembers({ members: 1, service, warm: false })
  for (const host of NAMES.slice(1, 4)) {
    sim.add(host)
    await sim.run(2000)
  }
  const loadsNow = () => sim.running.map((host) => sim.service(host).flatMap(({ running }) => running).length)
  const loads = loadsNow()
  expect([loads.reduce((sum, load) => sum + load), Math.min(...loads) >= 2]).toEqual([24, true])
  for (const key of ['second', 'third'])
    for (const host of sim.running) {
      await sim.call(host, (all) => all.forEach((tasks) => tasks.set([key])))
      await sim.run(500)
    }
  expect(loadsNow()).toEqual(loads)
})

it('The free keys of hosts that are only slow are not claimed by all others', async () => {
  await using hosts = hostsOf({ members: 6, keys: () => urls(600), warm: true, options: () => ({ thread: true }) })
  const { sim } = hosts
  await sim.run(2000)
  for (const host of [A, B]) sim.blockService(host, 9000)
  sim.leave(C)
  await sim.run(8000)
  expect(NAMES.slice(3, 6).map((host) => hosts.stats(host).waiting)).toEqual([20, 20, 20])
  await sim.run(2000)
  expect([hosts.loads(), startsSince(hosts, 2000).length]).toEqual([Array(5).fill(120), 100])
})

it('Many keys that their host cannot start are claimed in parts, and all run in the end', async () => {
  const keys = urls(2400)
  await using hosts = hostsOf({ members: 4, keys: () => [], warm: true })
  const { sim } = hosts
  await sim.run(3000)
  sim.cut([A], [C, NAMES[3]], { both: true })
  sim.cut([B], [NAMES[3]], { both: true })
  await sim.run(90_000)
  for (const host of sim.running) hosts.set(host, keys)
  await sim.run(20_000)
  expect(new Set(sim.running.flatMap(hosts.runningOn)).size).toBe(keys.length)
})

it('A host that was blocked through many changes names the right owners', async () => {
  await using hosts = hostsOf({ members: 4, warm: true, options: () => ({ thread: true }) })
  const { sim } = hosts
  await sim.run(2000)
  sim.blockService(A, 9000)
  for (const change of [() => sim.add(NAMES[4]), () => sim.leave(B), () => sim.add(NAMES[5])]) {
    change()
    await sim.run(2500)
  }
  await sim.run(5000)
  expect(await hosts.observe(urls(60), 1000)).toEqual(STEADY)
  for (const host of sim.running)
    for (const key of hosts.runningOn(host)) expect(sim.service(A).tasks.ownerOf(key).name).toBe(host)
})

it.runIf(IS_FULL)('The most keys run on one host, on several, and on both sides of a partition', async () => {
  const keys = urls(65_536)
  const service = ({ cluster, name }) => {
    const tasks = createTasks(
      cluster.on('warning', () => {}),
      'poll',
      idle,
    )
    tasks.set(keys.slice(NAMES.indexOf(name)))
    return tasks
  }
  const { sim } = await startMembers({ members: 1, service, warm: false })
  const loads = () => sim.running.map((host) => sim.cluster(host).stats().tasks.poll.running)
  async function expectLoads(wanted) {
    await sim.run(20_000)
    expect(loads()).toEqual(wanted)
  }
  await expectLoads([65_536])
  sim.add(B)
  await expectLoads([32_768, 32_768])
  sim.partition([A])
  await expectLoads([65_536, 65_535])
  sim.heal()
  await expectLoads([32_768, 32_768])
  for (const host of NAMES.slice(2, 8)) sim.add(host)
  await expectLoads(Array(8).fill(8192))
})

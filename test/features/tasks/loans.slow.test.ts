/** A host on which most tasks fail lends their keys. */
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, it } from 'vitest'
import { createTasks } from '../../../src/features/tasks/index.ts'
import { answersNode } from '../../sim/node/hosts.ts'
import { startMembers } from '../../support/members.ts'
import { hostsOf, NAMES, urls } from './hosts.ts'
import { STEADY } from './spans.ts'

answersNode()

const MINUTE = 60_000
/** Half a minute of failures, the longest pause, and a few reviews. */
const LENT_MS = 70_000
const [A, B, C, D, E] = NAMES
/** Fewer probes, since these tests last for minutes. */
const options = () => ({ probeIntervalMs: 5000 })

async function started(setup) {
  const hosts = hostsOf({ members: 4, keys: () => urls(40), warm: true, options, ...setup })
  await hosts.sim.run(2000)
  return hosts
}

/** How often a key has started on another host than the last time. */
function movesSince({ spans }, since) {
  const byKey = Map.groupBy(spans, ({ key }) => key).values()
  return [...byKey].flatMap((own) => own.filter(({ from, host }, at) => from > since && host !== own[at - 1].host))
    .length
}

it.each([
  ['at once', 20, LENT_MS],
  ['after 15 s', 15_000, 2 * MINUTE],
])(
  'A host whose tasks fail %s lends them, tries one every five minutes, and gets all back',
  async (_, failMs, lentMs) => {
    let isBroken = true
    await using hosts = await started({ stopMs: () => (isBroken ? failMs : 20) })
    const { sim } = hosts
    const [own, healthy] = [hosts.runningOn(A), hosts.spans.filter(({ host }) => host !== A)]
    hosts.setBroken(A, true)
    await sim.run(lentMs)
    expect([hosts.loads().toSorted((a, b) => a - b), hosts.stats(A)]).toMatchObject([
      [0, 13, 13, 14],
      { running: 0, waiting: 10 },
    ])
    expect(hosts.warnings).toContainEqual(expect.stringMatching(/^most of the tasks "poll" keep failing .* has lent /))
    for (const key of own) expect(hosts.runningOn(sim.service(A).tasks.ownerOf(key).name)).toContain(key)

    const since = sim.now
    await sim.run(11.5 * MINUTE)
    expect(new Set(hosts.spans.filter(({ host, from }) => host === A && from > since).map(({ key }) => key)).size).toBe(
      2,
    )

    isBroken = false
    hosts.setBroken(A, false)
    await sim.runUntil(() => hosts.runningOn(A).length === 1, { withinMs: 5 * MINUTE })
    await sim.run(MINUTE - 1000)
    expect(hosts.runningOn(A)).toHaveLength(1)
    await sim.run(5000)
    expect([new Set(hosts.runningOn(A)), hosts.stats(A).waiting]).toEqual([new Set(own), 0])
    expect(healthy.filter(({ to }) => to !== Infinity)).toEqual([])
    expect(hosts.measure(urls(40)).overlapMs).toBe(0)
  },
)

it.each([
  [2, [A], true],
  [4, [A, B], true],
  [3, [A, B], false],
  [4, [A, B, C, D], false],
])('Among %i hosts, of which %j are broken, keys are lent: %s', async (members, broken, isLent) => {
  await using hosts = await started({ members })
  for (const host of broken) hosts.setBroken(host, true)
  await hosts.sim.run(3 * MINUTE)
  expect(movesSince(hosts, 2000)).toBe(isLent ? 20 : 0)
})

it('A host that starts broken gives its share back', async () => {
  await using hosts = await started()
  hosts.sim.add(E)
  hosts.setBroken(E, true)
  await hosts.sim.run(LENT_MS)
  expect(hosts.loads()).toEqual([10, 10, 10, 10, 0])
})

it('In an outage, a newcomer that has had no time to fail borrows nothing', async () => {
  await using hosts = await started({ members: 1, stopMs: () => 10_000, warm: false })
  hosts.setBroken(A, true)
  await hosts.sim.run(2 * MINUTE)
  hosts.sim.add(B)
  hosts.setBroken(B, true)
  await hosts.sim.run(2 * MINUTE)
  expect(movesSince(hosts, 2000)).toBe(20)
})

it('A host with an empty list does not count as fit', async () => {
  await using hosts = await started({ members: 5, keys: (host) => ([D, E].includes(host) ? [] : urls(30)) })
  for (const host of [A, B]) hosts.setBroken(host, true)
  await hosts.sim.run(2 * MINUTE)
  expect(movesSince(hosts, 2000)).toBe(0)
})

it('A single key that fails on every host moves and restarts rarely', async () => {
  await using hosts = await started({ members: 3, keys: () => ['only'] })
  for (const host of [A, B, C]) hosts.setBroken(host, true)
  await hosts.sim.run(20 * MINUTE)
  expect(movesSince(hosts, 2000)).toBeLessThanOrEqual(8)
  expect(hosts.spans.length).toBeLessThan(100)
})

it('Lent keys leave a borrower that breaks, and return when the last fit host leaves', async () => {
  await using hosts = await started()
  const own = hosts.runningOn(A)
  hosts.setBroken(A, true)
  await hosts.sim.run(LENT_MS)
  hosts.setBroken(B, true)
  await hosts.sim.run(LENT_MS)
  expect(hosts.loads()).toEqual([0, 0, 20, 20])
  hosts.setBroken(A, false)
  for (const host of [C, D]) hosts.sim.leave(host)
  await hosts.sim.run(5000)
  expect(hosts.runningOn(A)).toEqual(expect.arrayContaining(own))
  await hosts.sim.run(2 * LENT_MS)
  expect(hosts.loads()).toEqual([40, 0])
})

it.each([
  ['one host', 40, [A]],
  ['all hosts', 1, [A, B, C, D]],
])('A fault of 30 s on %s moves none of %i keys', async (_, count, broken) => {
  await using hosts = await started({ keys: () => urls(count) })
  for (const host of broken) hosts.setBroken(host, true)
  await hosts.sim.run(30_000)
  for (const host of broken) hosts.setBroken(host, false)
  await hosts.sim.run(2 * MINUTE)
  expect(movesSince(hosts, 2000)).toBe(0)
})

it('A repaired lender takes its keys back from a sole borrower that breaks', async () => {
  await using hosts = await started({ members: 2 })
  hosts.setBroken(A, true)
  await hosts.sim.run(LENT_MS)
  hosts.setBroken(A, false)
  hosts.setBroken(B, true)
  await hosts.sim.run(15_000)
  expect(hosts.runningOn(A)).toHaveLength(20)
})

it('New hosts relieve a borrower that has over twice its share', async () => {
  await using hosts = await started({ members: 2, keys: () => urls(60) })
  hosts.setBroken(A, true)
  await hosts.sim.run(LENT_MS)
  for (const host of NAMES.slice(2, 6)) hosts.sim.add(host)
  await hosts.sim.run(5000)
  expect(Math.max(...hosts.loads())).toBeLessThanOrEqual(21)
  expect(await hosts.observe(urls(60), 10_000)).toEqual(STEADY)
})

it('A key that is dropped while it is lent stops waiting', async () => {
  await using hosts = await started()
  hosts.setBroken(A, true)
  await hosts.sim.run(LENT_MS)
  for (const host of hosts.sim.running) hosts.set(host, [])
  await hosts.sim.run(1000)
  expect([hosts.loads(), hosts.stats(A).waiting]).toEqual([[0, 0, 0, 0], 0])
})

it('A few keys that fail anywhere are not lent', async () => {
  const places = new Set()
  const service = ({ cluster, name }) =>
    createTasks(
      cluster.on('warning', () => {}),
      'poll',
      async (key, { signal }) => {
        places.add(`${key} ${name}`)
        await sleep(key < 3 ? 100 : 2 ** 30, undefined, { signal })
        throw new Error('invalid URL')
      },
    ).set(Array(24).keys())
  const { sim } = await startMembers({ members: 3, service, options, runMs: 3000 })
  const before = new Set(places)
  await sim.run(10 * MINUTE)
  expect(places).toEqual(before)
})

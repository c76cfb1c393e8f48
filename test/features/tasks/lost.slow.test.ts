/** Which runs are aborted as `lost`. */
import { describe, expect, it } from 'vitest'
import { answersNode } from '../../sim/node/hosts.ts'
import { hostsOf, NAMES, urls } from './hosts.ts'
import { STEADY } from './spans.ts'

answersNode()

const KEYS = urls(60)
const [A, B, C, D, E, F] = NAMES
const losersOf = ({ spans }) => new Set(spans.filter(({ kind }) => kind === 'lost').map(({ host }) => host))

async function started(setup) {
  const hosts = hostsOf({ members: 5, warm: true, ...setup })
  await hosts.sim.run(2000)
  return hosts
}

/** All runs that these hosts have now are lost once `end` has had its time, and no run of another host is. */
async function expectLost(hosts, losers, end) {
  const runs = hosts.spans.filter(({ host, to }) => losers.includes(host) && to === Infinity)
  await end()
  await hosts.sim.runUntil(() => hosts.sim.converged())
  await hosts.sim.run(8000)
  expect(new Set(runs.map(({ kind }) => kind))).toEqual(new Set(['lost']))
  expect(losersOf(hosts)).toEqual(new Set(losers))
  expect(await hosts.observe(KEYS, 1000)).toEqual(STEADY)
}

describe('A host that has stalled until it was removed loses all its runs', () => {
  it.each([
    [2, false],
    [3, true],
    [20, false],
  ])('among %i hosts (thread: %s)', async (members, thread) => {
    await using hosts = await started({ members, options: () => ({ thread }) })
    hosts.sim.pause(A, 20_000)
    await expectLost(hosts, [A], () => hosts.sim.run(20_000))
  })

  it('also if most others have gone, and newcomers have its keys', async () => {
    await using hosts = await started({ options: () => ({ seeds: [B, F] }) })
    const { sim } = hosts
    sim.pause(A, 30_000)
    await sim.run(15_000)
    sim.add(F)
    for (const host of [C, D, E]) sim.leave(host)
    await expectLost(hosts, [A], () => sim.run(15_000))
  })

  it('also if its only peer has run them, and has been replaced', async () => {
    await using hosts = await started({ members: 2, options: () => ({ seeds: [A, B] }) })
    const { sim } = hosts
    sim.pause(A, 20_000)
    await sim.run(15_000)
    sim.leave(B)
    await sim.run(4900)
    sim.restart(B)
    await expectLost(hosts, [A], () => sim.run(5000))
  })

  it('except those of keys that no other host has set', async () => {
    await using hosts = await started({ keys: (host) => (host === A ? [...KEYS, 'own'] : KEYS) })
    hosts.sim.pause(A, 20_000)
    await hosts.sim.run(25_000)
    expect(losersOf(hosts)).toEqual(new Set([A]))
    expect(hosts.spans.filter(({ key }) => key === 'own')).toMatchObject([{ to: Infinity }])
  })
})

describe('After a partition', () => {
  it.each([
    [5, [A], [A]],
    [5, [D, E], [D, E]],
    [9, [A, B, C, D], [A, B, C, D]],
    [2, [A], [A, B]],
    [4, [A, B], [A, B, C, D]],
  ])('of %i hosts, with %j on one side, %j lose all their runs', async (members, side, losers) => {
    await using hosts = await started({ members, network: { latencyMs: [1, 30] } })
    hosts.sim.partition(side)
    await hosts.sim.run(25_000)
    await expectLost(hosts, losers, () => hosts.sim.heal())
  })

  it('that only the smaller side has noticed, that side loses', async () => {
    await using hosts = await started({
      options: (host) => (host === A ? { profile: 'fast' } : { suspicionFactor: 30 }),
    })
    hosts.sim.partition([A])
    await hosts.sim.runUntil(() => hosts.runningOn(A).length === KEYS.length)
    expect(hosts.sim.cluster(B).members()).toHaveLength(5)
    await expectLost(hosts, [A], () => hosts.sim.heal())
  })
})

describe('No healthy run is lost', () => {
  it.each([2, 3])("by a peer's crash, restart, short stall or close, among %i hosts", async (members) => {
    await using hosts = await started({ members, options: () => ({ seeds: [A, B] }) })
    const { sim } = hosts
    const reopen = () => (hosts.close(B), hosts.set(B, KEYS))
    for (const fault of [
      () => sim.crash(B),
      () => sim.restart(B),
      () => sim.restart(B),
      () => sim.pause(B, 2000),
      reopen,
    ]) {
      fault()
      await sim.run(8000)
    }
    expect(losersOf(hosts)).toEqual(new Set())
  })

  it('by the restart of a sole seed', async () => {
    await using hosts = await started({ members: 3, options: () => ({ seeds: [A] }), warm: false })
    await hosts.redeploy(A)
    await hosts.sim.run(30_000)
    expect(losersOf(hosts)).toEqual(new Set([A]))
  })

  it('by a stall of all hosts together', async () => {
    await using hosts = await started()
    for (const host of hosts.sim.running) hosts.sim.pause(host, 20_000)
    expect(await hosts.observe(KEYS, 30_000)).toEqual(STEADY)
  })
})

/** Frequent harmless events must not evict the rare ones that matter from a bounded table. */
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { formerMembers } from '../../sim/play/internal.ts'
import { HISTORY_LIMITS } from '../../src/cluster/history/log.ts'
import { GONE_ROOM, LEFT_ROOM } from '../../src/protocol/members/table.ts'
import { sample } from '../full.ts'
import { ORDINARY_KEY, ordinaryOptions, podName, podNames } from '../ordinary.ts'
import { askWhy, OPERATOR, OPERATOR_OPTIONS } from '../programs/why/ask.ts'

const STABLE = podNames(3)
const [WITNESS, RESTARTED, LOST] = STABLE
const JOBS = Math.max(HISTORY_LIMITS.failures, HISTORY_LIMITS.leaves) + 17

async function started(earlierFailures = 0) {
  const options = (name) => (name === OPERATOR ? OPERATOR_OPTIONS : { ...ordinaryOptions(name), seeds: [WITNESS] })
  const sim = new Simulation({ seed: 1, members: STABLE, warm: true, checks: false, options })
  sim.rememberFormer(formerMembers({ count: earlierFailures, everyMs: 60_113 }))
  await sim.run(3137)
  let added = STABLE.length
  const add = (count) => Array.from({ length: count }, () => podName(added++)).map((name) => (sim.add(name), name))
  return { sim, add }
}

describe.each(sample(['leave', 'exit']))('After hundreds of jobs that end with %s,', (end) => {
  it('why still explains an earlier crash and its return, and a return that comes later', async () => {
    const { sim, add } = await started()
    await using _ = sim
    sim.crash(RESTARTED)
    await sim.run(9113)
    sim.restart(RESTARTED)
    await sim.run(2011)
    sim.vanish(LOST)
    await sim.run(15_307)
    for (let job = 0; job < JOBS; job++) {
      const [name] = add(1)
      await sim.run(53)
      sim[end](name)
      await sim.run(19)
    }
    sim.restart(LOST)
    await sim.run(1013)
    sim.add(OPERATOR)

    const history = sim.cluster(WITNESS).history()
    expect(history).toHaveLength(end === 'leave' ? HISTORY_LIMITS.leaves + 2 : HISTORY_LIMITS.failures)
    expect(history.slice(0, 2)).toMatchObject([
      { name: RESTARTED, cause: 'port-closed' },
      { name: LOST, cause: 'no-reply' },
    ])
    for (const name of [RESTARTED, LOST]) {
      const { accounts } = (await askWhy(sim, name, [WITNESS], ORDINARY_KEY)).survey
      const { observations, remembersMs } = accounts.find((account) => account.name === WITNESS)
      const removal = observations.find((each) => each.name === name && each.instance !== undefined)
      expect(removal.returned).toMatchObject({ isSameProcess: false })
      // An exit without a leave is a failure, so only the latest of those are complete.
      expect(remembersMs > removal.ageMs).toBe(end === 'leave')
    }
  })
})

it('After 400 graceful leaves, a crash stays on record through a crash loop, and why reads all of it', async () => {
  const { sim } = await started()
  await using _ = sim
  const cycle = async (end, name) => {
    const isListed = () =>
      sim
        .cluster(WITNESS)
        .peers()
        .some((peer) => peer.name === name)
    sim[end](name)
    await sim.runUntil(() => !isListed(), { withinMs: 30_000 })
    await sim.run(101)
    sim.restart(name)
    await sim.runUntil(isListed, { withinMs: 30_000 })
    await sim.run(211)
  }
  for (let count = 0; count < 400; count++) await cycle('leave', RESTARTED)
  await cycle('crash', LOST)
  for (let count = 1; count < 400; count++) await cycle('crash', RESTARTED)

  const history = sim.cluster(WITNESS).history()
  expect(history).toHaveLength(800)
  expect(history[400].name).toBe(LOST)
  sim.add(OPERATOR)
  const { accounts } = (await askWhy(sim, LOST, [WITNESS], ORDINARY_KEY)).survey
  const { observations } = accounts.find(({ name }) => name === WITNESS)
  expect(observations.filter(({ returned }) => returned !== undefined)).toHaveLength(800)
})

it('Once failed members fill the tombstones, leaves beside a join are reported once, and no failure is forgotten', async () => {
  const { sim, add } = await started(GONE_ROOM)
  await using _ = sim
  const failed = () => sim.cluster(WITNESS).stats().members.failed
  expect(failed()).toBe(GONE_ROOM)
  const events = []
  sim.on('join', (host, { name }) => events.push({ host, name, type: 'join' }))
  sim.on('leave', (host, { name }, reason) => events.push({ host, name, type: reason }))
  const leavers = []
  for (const count of [8, 8, 8, 50]) {
    const workers = add(count)
    await sim.run(1511)
    const [newcomer] = add(1)
    for (const [index, name] of workers.entries()) sim.at(sim.now + (3 * index) / count, () => sim.leave(name))
    await sim.run(8117)
    sim.leave(newcomer)
    await sim.run(503)
    leavers.push(...workers)
  }
  for (const host of STABLE) {
    const typesOf = (name) => events.filter((each) => each.host === host && each.name === name).map(({ type }) => type)
    expect(new Set(leavers.map((name) => typesOf(name).join()))).toEqual(new Set(['join,left']))
  }
  expect(events.filter(({ type }) => type === 'failed')).toEqual([])

  for (let job = 0; job < LEFT_ROOM; job++) {
    const [name] = add(1)
    await sim.run(53)
    sim.leave(name)
  }
  await sim.run(1013)
  expect(failed()).toBeGreaterThanOrEqual(1000)
  expect(sim.cluster(WITNESS).departed().length).toBeLessThanOrEqual(GONE_ROOM + LEFT_ROOM)
})

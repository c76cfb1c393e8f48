/** Counts situations in the scenarios of searches, without playing them. */
import { describe, expect, it } from 'vitest'
import { FAULT_TABLE } from '../../../sim/play/fault-table.ts'
import { hasOrchestrator } from '../../../sim/scenario/deploy/running.ts'
import { varied } from '../../../sim/scenario/harsh/vary.ts'
import { isTimed } from '../../../sim/scenario/scenario.ts'
import { resolveProperty } from '../../../sim/search/options.ts'
import { Trials } from '../../../sim/search/trials.ts'

const SEEDS = Array.from({ length: 40 }, (_, index) => 1 + 1001 * index)

/** Each run generates its scenario on demand. */
function runsOf(options) {
  const trials = new Trials(resolveProperty({ faults: 'harsh', service: () => ({}), ...options }))
  return Array.from({ length: trials.remaining }, (_, index) => ({
    ...trials.peek(index).turn,
    scenario: () => trials.scenarioOf(trials.peek(index)),
  }))
}

const leavesOf = ({ steps }) => steps.filter((step) => step.do === 'leave')

function killsDuringShutdown(scenario) {
  const kills = scenario.steps.filter(
    (step) => ['crash', 'vanish', 'restart'].includes(step.do) && isTimed(step) && !step.waits,
  )
  return leavesOf(scenario)
    .filter((stop) => stop.graceMs !== undefined && isTimed(stop))
    .some((stop) => kills.some(({ host, atMs }) => host === stop.host && atMs > stop.atMs && atMs < stop.atMs + 2000))
}

function splitsEvenlyFor30s({ steps, members }) {
  const changes = steps.filter((step) => step.do === 'partition' || step.do === 'heal')
  return changes.some(
    ({ groups, atMs }, index) =>
      groups?.length === 1 && groups[0].length === members / 2 && changes[index + 1]?.atMs - atMs >= 30_000,
  )
}

describe('Each of 40 harsh searches', () => {
  it.each([
    ['kills a service during its shutdown', killsDuringShutdown, (seed) => seed % 2 === 0],
    ['has an even split that lasts for 30 s', splitsEvenlyFor30s, (seed) => seed % 8 === 5],
  ])('%s', (_, hasSituation, isWorthGenerating) => {
    const has = ({ seed, theme, scenario }) => theme === 'usual' && isWorthGenerating(seed) && hasSituation(scenario())
    expect(SEEDS.filter((seed) => !runsOf({ seed }).some(has))).toEqual([])
  })
})

it('gives every harsh leave its grace period, and counts only deployments as such', () => {
  const runs = runsOf({ runs: 24, rollout: { graceMs: 7500 } }).map((run) => ({ ...run, scenario: run.scenario() }))
  expect(new Set(runs.flatMap(({ scenario }) => leavesOf(scenario)).map(({ graceMs }) => graceMs))).toEqual(
    new Set([7500]),
  )
  const others = runs.filter(({ theme }) => theme !== 'deployment').map(({ scenario }) => scenario)
  expect(others.flatMap(leavesOf)).not.toEqual([])
  expect(others.filter((one) => hasOrchestrator(one) || FAULT_TABLE.deploy.isIn(one))).toEqual([])
})

it('keeps the plain leaves of a thorough search', () => {
  const leaves = runsOf({ faults: 'thorough', runs: 16 }).flatMap(({ scenario }) => leavesOf(scenario()))
  expect(new Set(leaves.map(({ graceMs }) => graceMs))).toEqual(new Set([undefined]))
})

it.each([
  [{ members: 5 }, 5],
  [{ membersAtLeast: 2, membersAtMost: 3 }, 2],
  [{ membersAtLeast: 5, membersAtMost: 6 }, 6],
])('keeps an even split within %j', (limits, members) => {
  for (const seed of [13, 45, 77]) expect(runsOf({ ...limits, seed, runs: 1 })[0].scenario().members).toBe(members)
})

it('gives an isolated member company, up to half of the cluster, but not an isolated backend', () => {
  const steps = ['m1', 'db'].map((host) => ({ atMs: 0, do: 'partition', groups: [[host]] }))
  const sizes = new Set()
  for (let seed = 0; seed < 300; seed++) {
    const [member, backend] = varied({ seed, members: 7, backends: ['db'], steps }, {}).steps
    expect([member.groups[0][0], backend]).toEqual(['m1', steps[1]])
    sizes.add(new Set(member.groups[0]).size)
  }
  expect(sizes).toEqual(new Set([1, 2, 3]))
})

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished } from 'vitest'
import { checkProperty } from '../../../sim/index.ts'
import { HARSH_SHAPE_FAULTS } from '../../../sim/scenario/constraints.ts'
import { isLeaseStep } from '../../../sim/scenario/scenario.ts'
import { resolveProperty } from '../../../sim/search/options.ts'
import { IS_FULL } from '../../full.ts'
import { options as hintKeptInMemory } from '../../programs/bugs/services/hint-kept-in-memory.ts'
import { generateScenario, playerOf, worldOf } from '../plans.ts'

const movingSeeds = (count) => Array.from({ length: count }, (_, index) => 8 * (index + 1))

function generate(options) {
  const property = resolveProperty({ calls: ['a', 'b'], call: () => true, faults: 'harsh', ...options })
  return movingSeeds(40).map((seed) => generateScenario(property, seed, { theme: 'usual' }))
}

/** Who is cut off when, and who reaches both sides. */
function phasesOf({ steps, members }) {
  const hosts = Array.from({ length: members }, (_, index) => `m${index}`)
  const starts = steps.filter(
    (step, index) => step.do === 'partition' || (step.do === 'cut' && steps[index + 1].do === 'cut'),
  )
  return starts.map(({ atMs, groups, from, to }, index) => ({
    atMs,
    untilMs: starts[index + 1]?.atMs ?? steps.findLast((step) => step.do === 'heal').atMs,
    minority: from ?? groups[0],
    bridges: hosts.filter((host) => from !== undefined && ![...from, ...to].includes(host)),
  }))
}

describe.each([3, 4, 7])('A moving partition of %i members', (members) => {
  const scenarios = generate({ members })

  it('cuts off other members in each phase, and heals only in the end', () => {
    for (const scenario of scenarios) {
      const phases = phasesOf(scenario)
      expect(phases.length).toBeGreaterThanOrEqual(3)
      for (const [index, { minority }] of phases.slice(1).entries()) {
        expect(minority.filter((host) => phases[index].minority.includes(host))).toEqual([])
      }
      const heals = scenario.steps.filter((step) => step.do === 'heal')
      expect(heals.filter((heal) => !phases.some(({ atMs }) => atMs === heal.atMs))).toHaveLength(1)
    }
  })

  it('isolates single members and the largest minorities, with and without a bridge', () => {
    const phases = scenarios.flatMap(phasesOf)
    expect(new Set(phases.map(({ minority }) => minority.length))).toEqual(new Set([1, Math.floor((members - 1) / 2)]))
    expect(new Set(phases.map(({ bridges }) => bridges.length))).toEqual(new Set([0, 1]))
  })

  it('has calls in every phase', () => {
    for (const scenario of scenarios) {
      for (const { atMs, untilMs } of phasesOf(scenario)) {
        expect(scenario.steps.some((step) => step.do === 'call' && step.atMs > atMs && step.atMs < untilMs)).toBe(true)
      }
    }
  })

  it('often restarts a member right after a move', () => {
    const isStruck = scenarios.flatMap((scenario) =>
      phasesOf(scenario)
        .slice(1)
        .map(({ atMs }) =>
          scenario.steps.some((step) => step.do === 'restart' && step.atMs > atMs && step.atMs <= atMs + 1000),
        ),
    )
    expect(isStruck.filter(Boolean).length / isStruck.length).toBeGreaterThan(0.4)
  })
})

it('A harsh search finds a write that is lost only if the partition moves', async () => {
  const reportDirectory = mkdtempSync(join(tmpdir(), 'rollcall-moving-'))
  onTestFinished(() => rmSync(reportDirectory, { recursive: true, force: true }))
  const search = { faults: 'harsh', shrinkRuns: 0, reportDirectory }
  await expect(checkProperty({ ...hintKeptInMemory(true), ...search })).rejects.toThrow(
    'a blocked card is on every later list',
  )
})

describe('A swarm of rollcall itself', () => {
  const worlds = { generator: 'targeted', kinds: HARSH_SHAPE_FAULTS, members: [3, 8] }

  it.each(movingSeeds(IS_FULL ? 100 : 6))('keeps its lists and a lease right in seed %i', async (seed) => {
    expect(worldOf(worlds, { seed }).steps.filter(isLeaseStep).length).toBeGreaterThanOrEqual(3)
    expect((await playerOf(worlds)({ seed })).outcome).toEqual({ ok: true })
  })

  it("leaves leases to the user's service, if there is one", () => {
    expect(worldOf(worlds, { seed: 8 }, { service: () => ({}) }).steps.filter(isLeaseStep)).toEqual([])
  })
})

import { describe, expect, it } from 'vitest'
import { hasFault } from '../../../sim/cli/worlds.ts'
import { checkProperty } from '../../../sim/index.ts'
import { FAULT_TABLE } from '../../../sim/play/fault-table.ts'
import { isFailoverKind, SEARCH_FAULTS } from '../../../sim/scenario/constraints.ts'
import { examine } from '../../../sim/search/examine.ts'
import { scenarioFor } from '../../../sim/search/generator.ts'
import { resolveProperty } from '../../../sim/search/options.ts'
import { propertyPlan } from '../../../sim/search/plan.ts'
import { program, said } from '../cli/support.ts'

const backendsFor = (fault) =>
  isFailoverKind(fault) ? { db: { entry: new URL('../play/backend.mjs', import.meta.url) } } : undefined
const planWith = (fault) =>
  propertyPlan(resolveProperty({ faults: [fault], backends: backendsFor(fault), members: 3, calls: [1], call() {} }))
const JOBS = [1, 2, 3, 4].map((seed) => ({ seed }))
const UNCOUNTED = ['partition', 'leave', 'add', 'long-outage', 'deploy', 'blackout', 'partial-partition', 'firewall']

describe('The table of faults', () => {
  it.each(SEARCH_FAULTS)('finds %s only in a search that has it', (fault) => {
    const other = fault === 'loss' ? 'duplication' : 'loss'
    const isFound = [fault, other].map((kind) => JOBS.some((job) => hasFault(planWith(kind), job, fault)))
    expect(isFound).toEqual([true, false])
  })

  it.each(UNCOUNTED)('says the same of a scenario with %s and of its run', async (fault) => {
    const [plan, job] = [planWith(fault), { seed: 2 }]
    const run = await examine(scenarioFor(plan, job), {})
    const kinds = [...UNCOUNTED, 'restart', 'crash', 'pause', 'loss']
    const occurred = kinds.filter((kind) => FAULT_TABLE[kind].occurred(run))
    expect(occurred).toContain(fault)
    expect(kinds.filter((kind) => hasFault(plan, job, kind))).toEqual(occurred)
  })

  it.each([
    ['--kinds crash --with deploy', 5, 0],
    ['--kinds crash,deploy --with Deploy', 0, 1],
  ])('makes swarm %s exit with %i', async (flags, exit, worlds) => {
    const { code, output } = await program(`swarm --seeds 1..2 --members 3 --length 10s --replays 0 --json ${flags}`)
    expect([code, JSON.parse(output).worlds]).toEqual([exit, worlds])
  })
})

describe('A misspelt fault', () => {
  it.each([
    [['partial'], 'partial-partition'],
    [['crash', 'deployment'], 'deploy'],
    [['Firewal'], 'firewall'],
    ['harsch', 'harsh'],
  ])('in %j gets the suggestion %s', (faults, meant) =>
    expect(checkProperty({ faults })).rejects.toThrow(`did you mean "${meant}"?`),
  )

  it.each(['crash', 'crash,pause'])('is not suspected in %j, which lacks its array', (faults) =>
    expect(checkProperty({ faults })).rejects.toThrow('must be an array'),
  )

  it.each([
    ['--kinds thorogh', 'thorough'],
    ['--with crashes', 'crash'],
  ])('in %s gets the suggestion %s', async (flags, meant) => {
    expect((await said(`swarm ${flags}`, 200)).errors).toContain(`did you mean ${meant}?`)
  })
})

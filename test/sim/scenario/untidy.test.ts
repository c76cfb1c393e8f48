import { describe, expect, it } from 'vitest'
import { describeScenario, drawScenario, parseScenario, scenarioText, shrink } from '../../../sim/index.ts'
import { COMMON_FAULTS } from '../../../sim/kernel/faults.ts'
import { seedRunsInTheEnd } from '../../../sim/scenario/scenario.ts'
import { drawUntidy } from '../../../sim/scenario/untidy.ts'
import { worldOf } from '../plans.ts'

const drawn = (limits = {}) => Array.from({ length: 400 }, (_, seed) => drawUntidy(seed, limits) ?? []).flat()
const UNTIDY = drawn()
const has = (scenario, kind) => scenario.steps.some((step) => step.do === kind)

describe('Untidy scenarios', () => {
  it('cover every situation', () => {
    for (const kind of ['restart', 'add', 'metadata', 'addresses', 'link']) {
      expect(UNTIDY.filter((scenario) => has(scenario, kind)).length, kind).toBeGreaterThan(3)
    }
  })

  it('start no member once the seeds are gone, and then always have a history', () => {
    const seedless = UNTIDY.filter((scenario) => !seedRunsInTheEnd(scenario))
    expect(seedless.length).toBeGreaterThan(3)
    for (const { steps, internal } of seedless) {
      expect(steps.filter((step) => step.do === 'restart' || (step.do === 'add' && step.host !== 'foreign'))).toEqual(
        [],
      )
      expect(internal.history.count).toBeGreaterThanOrEqual(100)
    }
  })

  it('are read as they were written', () => {
    for (const scenario of UNTIDY) expect(parseScenario(scenarioText(scenario))).toEqual(scenario)
  })

  it('are generated only by a swarm without user code', () => {
    const { seed } = UNTIDY[0]
    expect(worldOf({}, { seed })).toEqual(UNTIDY[0])
    expect(worldOf({ service: './shop.js' }, { seed })).not.toHaveProperty('internal')
    expect(worldOf({ runsPrograms: true }, { seed })).not.toHaveProperty('internal')
    expect(drawScenario(seed)).not.toHaveProperty('internal')
  })

  it('lend their default names to some other scenarios, which stay valid', () => {
    const others = Array.from({ length: 40 }, (_, seed) => worldOf({ members: [3, 4] }, { seed }))
    const named = others.filter(({ internal }) => internal?.defaultNames)
    expect(named.length).toBeGreaterThan(2)
    for (const scenario of named) expect(parseScenario(scenario)).toEqual(scenario)
  })

  it('keep to the limits', () => {
    for (const limits of [
      { membersAtMost: 4 },
      { lengthAtMostMs: 5000 },
      { profiles: ['wan'] },
      { faults: ['loss'] },
    ]) {
      expect(drawn(limits)).toEqual([])
    }
    expect(new Set(drawn({ membersAtLeast: 6, membersAtMost: 7 }).map(({ members }) => members))).toEqual(
      new Set([6, 7]),
    )
  })

  it('lose only the situations that need a kind which is left out', () => {
    const faults = COMMON_FAULTS.filter((kind) => kind !== 'restart')
    const expected = UNTIDY.map((scenario) => ({
      ...scenario,
      steps: scenario.steps.filter((step) => step.do !== 'crash' && step.do !== 'restart'),
    }))
    expect(drawn({ faults })).toEqual(expected)
  })
})

describe('The internal field', () => {
  const scenario = {
    seed: 1,
    members: 5,
    warm: true,
    internal: { defaultNames: true, history: { count: 300, everyMs: 60_000 }, foreign: ['x'] },
    steps: [
      { atMs: 5, do: 'add', host: 'x' },
      { atMs: 9, do: 'crash', host: 'm1' },
    ],
  }

  it('is described', () => {
    expect(describeScenario(scenario)).toContain(
      'each process has a new default name; 300 members failed earlier, one every 1 min; x belongs to another cluster',
    )
  })

  it.each([
    [{ warm: false }, 'warm must be true for internal.history'],
    [{ steps: [] }, 'internal.foreign[0] must be a host that a step adds'],
    [{ steps: [{ atMs: 0, do: 'add', host: 'x', as: 'm0' }] }, 'internal.defaultNames must not be set'],
    [{ internal: { history: { count: 1025, everyMs: 1 } } }, 'internal.history.count must be'],
  ])('is refused with %j', (change, problem) => {
    expect(() => parseScenario({ ...scenario, ...change })).toThrow(problem)
  })

  it('shrinks to what the failure needs', async () => {
    const shrunk = await shrink(scenario, ({ internal }) => internal?.history?.count >= 40)
    expect(parseScenario(shrunk.scenario)).toMatchObject({ warm: true, steps: [] })
    expect(parseScenario(shrunk.scenario).internal).toEqual({ history: { count: 40, everyMs: 60_000 } })
    expect(parseScenario((await shrink(scenario, () => true)).scenario)).not.toHaveProperty('internal')
  })

  it('stays warm without seeds, since its members could not meet otherwise', async () => {
    const steps = ['m0', 'm1', 'm2'].map((host) => ({ atMs: 0, do: 'vanish', host }))
    const shrunk = await shrink({ seed: 1, members: 5, warm: true, steps }, (one) => one.steps.length === 3)
    expect(shrunk.scenario.warm).toBe(true)
  })
})

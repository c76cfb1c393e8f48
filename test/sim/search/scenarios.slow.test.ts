import { describe, expect, it } from 'vitest'
import { THOROUGH_FAULTS } from '../../../sim/scenario/constraints.ts'
import { endMs, seedRunsInTheEnd } from '../../../sim/scenario/scenario.ts'
import { resolveProperty } from '../../../sim/search/options.ts'
import { generateScenario } from '../plans.ts'

const workload = { calls: ['a', 'b', 'c'], call: () => true }

function generate(options, count = 100) {
  const property = resolveProperty(options)
  return Array.from({ length: count }, (_, index) => generateScenario(property, index + 1))
}

const kindsIn = (scenarios) => new Set(scenarios.flatMap(({ steps }) => steps.map((step) => step.do)))

/** The share of scenarios in which a `second` step follows a `first` one on its host by a delay in this range. */
function shareWith(scenarios, first, second, [leastMs, mostMs]) {
  const follows = (one, other) =>
    one.do === first &&
    other.do === second &&
    one.host === other.host &&
    other.atMs - one.atMs >= leastMs &&
    other.atMs - one.atMs <= mostMs
  const matching = scenarios.filter(({ steps }) => steps.some((one) => steps.some((other) => follows(one, other))))
  return matching.length / scenarios.length
}

describe('The scenarios of a property', () => {
  const defaults = generate(workload)

  it.each([1, 4, 15, 60, 250, 1000])('often interrupt a call after %i ms to three times that', (ms) => {
    expect(shareWith(defaults, 'call', 'crash', [ms, 3 * ms])).toBeGreaterThan(0.3)
    expect(shareWith(defaults, 'call', 'pause', [ms, 3 * ms])).toBeGreaterThan(0.3)
  })

  it('often restart a process at once, and call it right afterwards', () => {
    expect(shareWith(defaults, 'crash', 'restart', [1, 1000])).toBeGreaterThan(0.25)
    expect(shareWith(defaults, 'restart', 'call', [1, 300])).toBeGreaterThan(0.25)
  })

  it('are on no grid', () => {
    const times = defaults.flatMap(({ steps }) => steps.map(({ atMs }) => atMs))
    expect(times.filter((ms) => ms % 10 === 0).length).toBeLessThan(0.15 * times.length)
  })

  it('have only the default kinds of faults by default', () => {
    expect(kindsIn(defaults)).toEqual(new Set(['partition', 'heal', 'crash', 'restart', 'pause', 'call']))
    expect(defaults.filter(({ clocks, network }) => clocks ?? network)).toEqual([])
  })

  it('do not restart a process that may still be leaving', () => {
    expect(shareWith(generate({ faults: ['leave'] }), 'leave', 'restart', [0, 4999])).toBe(0)
  })

  it('wait for no moment if the list is empty', () => {
    expect(JSON.stringify(generate({ moments: [] }))).not.toContain('"after"')
  })

  it.each([0, 7, 2000, 45_678])('begin every fault by a length of %i ms', (lengthAtMostMs) => {
    const steps = generate({ faults: 'thorough', lengthAtMostMs }).flatMap((scenario) => scenario.steps)
    const faults = steps.filter((step) => step.do !== 'heal' && step.do !== 'restart')
    expect(faults.filter(({ atMs }) => atMs > lengthAtMostMs)).toEqual([])
  })

  it.each([
    {},
    { members: 1 },
    { members: 2, profiles: ['fast', 'local', 'wan'] },
    { clients: 2, moments: ['sync'], backends: { db: { entry: new URL(import.meta.url) } } },
  ])('leave a seed running, and end within minutes, with %j', (options) => {
    const scenarios = generate({ ...workload, faults: 'thorough', ...options })
    expect(scenarios.filter((scenario) => !seedRunsInTheEnd(scenario) || endMs(scenario) > 1_200_000)).toEqual([])
  })
})

describe("faults: 'thorough'", () => {
  it.each(['thorough', 'Thorough', ['THOROUGH'], ['crash', 'thorough']].map((faults) => [faults]))(
    'may be written as %j',
    (faults) => {
      const property = resolveProperty({ faults })
      expect([property.faults.toSorted(), property.runs]).toEqual([THOROUGH_FAULTS.toSorted(), 60])
    },
  )

  it('has each of its kinds in many scenarios, and a further kind in most', () => {
    const scenarios = generate({ faults: ['thorough', 'add'] })
    const runsWith = (kind) => scenarios.filter(({ steps }) => steps.some((step) => step.do === kind)).length
    for (const kind of ['partition', 'cut', 'hold', 'crash', 'vanish', 'leave', 'pause', 'leap']) {
      expect(runsWith(kind), kind).toBeGreaterThan(15)
    }
    expect(scenarios.filter(({ clocks }) => clocks).length).toBeGreaterThan(15)
    expect(runsWith('add')).toBeGreaterThan(75)
  })

  it('is named when the option is misspelt', () => {
    expect(() => resolveProperty({ faults: 'thorogh' })).toThrow('did you mean "thorough"?')
  })
})

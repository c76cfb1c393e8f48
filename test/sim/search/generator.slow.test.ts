import { describe, expect, it } from 'vitest'
import { defaultGenerator } from '../../../sim/search/plan.ts'
import { resolveProperty } from '../../../sim/search/options.ts'
import { generateScenario, worldOf } from '../plans.ts'

const code = { service() {}, call() {} }
const SEEDS = Array.from({ length: 100 }, (_, index) => index + 1)
const scenarios = (worlds) => SEEDS.map((seed) => worldOf({ generator: 'targeted', ...worlds }, { seed }, code))

describe('A swarm of the code of a user', () => {
  it('gets the scenarios of checkProperty, also without any of its options', () => {
    const limits = { calls: [1], faults: ['crash', 'refused'], profiles: ['lan'], namesakes: false }
    const property = resolveProperty({ ...code, ...limits, members: 4 })
    const generator = defaultGenerator(code)
    expect(scenarios({ generator, members: [4, 4], kinds: limits.faults, constraints: limits })).toEqual(
      SEEDS.map((seed) => generateScenario(property, seed)),
    )
  })

  it('keeps the default sizes, profiles and kinds of a swarm', () => {
    const all = scenarios({})
    expect(Math.max(...all.map(({ members }) => members))).toBeGreaterThan(16)
    expect(new Set(all.map(({ settings }) => settings?.profile ?? 'lan'))).toEqual(new Set(['lan', 'wan', 'local']))
    expect(all.flatMap(({ steps }) => steps.map((step) => step.do))).toEqual(
      expect.arrayContaining(['add', 'leave', 'vanish', 'cut', 'busy', 'drift', 'translate', 'replay']),
    )
  })

  it('may have a single member, although partitions are allowed', () => {
    const sizes = scenarios({ members: [1, 2], kinds: ['cut', 'crash'] }).map(({ members }) => members)
    expect(new Set(sizes)).toEqual(new Set([1, 2]))
  })
})

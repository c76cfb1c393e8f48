import { describe, expect, it } from 'vitest'
import { isAlike } from '../../../sim/cli/alike.ts'
import {
  CLOCK_FAULTS,
  HARSH_FAULTS,
  HARSH_SHAPE_FAULTS,
  includesSet,
  THOROUGH_FAULTS,
} from '../../../sim/scenario/constraints.ts'
import { turnsOf } from '../../../sim/scenario/turns.ts'
import { resolveProperty } from '../../../sim/search/options.ts'
import { read } from '../../repository.ts'
import { generateScenario, worldOf } from '../plans.ts'

const backends = { db: { entry: new URL('../play/backend.mjs', import.meta.url), crashes: true } }
const SEEDS = Array.from({ length: 23 }, (_, index) => index + 1)

const without = (faults, ...omitted) => faults.filter((fault) => !omitted.includes(fault))
const hasJump = ({ steps }) => steps.some((step) => step.do === 'leap')
const hasOffset = ({ clocks }) => clocks !== undefined

function scenariosOf(options) {
  const property = resolveProperty({ calls: ['a'], call: () => true, ...options })
  return SEEDS.flatMap((seed) => turnsOf(seed, property)).map(({ seed, theme }) =>
    generateScenario(property, seed, { theme }),
  )
}

describe('The kinds of harsh without the clock faults', () => {
  it.each([{ members: 3, backends }, { members: 4 }, { members: 2 }, { members: 1, backends }, { members: 1 }])(
    'give the same scenarios, apart from the clocks (%#)',
    (size) => {
      const harsh = scenariosOf({ ...size, faults: 'harsh' })
      const faults = without(resolveProperty({ ...size, faults: 'harsh' }).faults, ...CLOCK_FAULTS)
      const listed = scenariosOf({ ...size, faults })

      expect(listed.filter((scenario) => hasJump(scenario) || hasOffset(scenario))).toEqual([])
      expect(listed.map(({ seed }) => seed)).toEqual(harsh.map(({ seed }) => seed))
      // A jump is one of a chain's faults, so the others move without it.
      const isComparable = (_, index) => !hasJump(harsh[index])
      expect(harsh.filter(isComparable).length).toBeGreaterThan(harsh.length / 2)
      expect(listed.filter(isComparable)).toEqual(
        harsh.filter(isComparable).map((one) => ({ ...one, clocks: undefined })),
      )
    },
  )

  it('may keep one of the two', () => {
    const scenarios = scenariosOf({ members: 3, backends, faults: without(HARSH_FAULTS, 'clock-offset') })
    expect(scenarios).toHaveLength(scenariosOf({ members: 3, backends, faults: 'harsh' }).length)
    expect([scenarios.some(hasJump), scenarios.some(hasOffset)]).toEqual([true, false])
  })

  it('reach a swarm', () => {
    const worlds = { generator: 'targeted', kinds: without(HARSH_FAULTS, ...CLOCK_FAULTS), members: [3, 3] }
    const steps = SEEDS.slice(0, 8).flatMap((seed) => worldOf(worlds, { seed, theme: 'usual' }).steps)
    expect(steps.some(({ upon }) => upon?.event === 'join')).toBe(true)
  })

  it('are those that the manual lists', () => {
    const [list] = /faults: \[[^\]]*/.exec(read('examples/guide/without-clocks.mjs'))
    const listed = [...list.matchAll(/'([\w-]+)'/g)].map(([, kind]) => kind)
    expect(new Set(listed)).toEqual(new Set(without(HARSH_FAULTS, ...CLOCK_FAULTS)))
  })

  it('are not merged with the result of an earlier release that listed fewer', () => {
    const kinds = without(HARSH_FAULTS, ...CLOCK_FAULTS)
    const result = (version, listed) => ({ version, subject: 'service', flags: { worlds: { kinds: listed } } })
    expect(isAlike(result('0.14.0', kinds), result('0.15.0', kinds))).toBe(true)
    expect(isAlike(result('0.14.0', without(kinds, 'failover')), result('0.15.0', kinds))).toBe(false)
  })
})

it.each([
  ['thorough', THOROUGH_FAULTS],
  ['thorough with resets and long outages', HARSH_SHAPE_FAULTS],
  ['harsh without deployments', without(HARSH_FAULTS, 'deploy')],
  ['harsh without slow services', without(HARSH_FAULTS, 'slow-service')],
])('The kinds of %s select no preset without the clock faults', (_, faults) => {
  expect(includesSet(faults, THOROUGH_FAULTS)).toBe(true)
  expect(includesSet(without(faults, ...CLOCK_FAULTS), THOROUGH_FAULTS)).toBe(false)
})

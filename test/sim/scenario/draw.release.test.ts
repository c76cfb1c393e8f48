import { describe, expect, it } from 'vitest'
import { FAULT_KINDS } from '../../../sim/kernel/faults.ts'
import type { DrawConstraints } from '../../../sim/scenario/constraints.ts'
import { Dice } from '../../../sim/scenario/dice.ts'
import { drawScenario } from '../../../sim/scenario/draw.ts'
import { scenarioProblems } from '../../../sim/scenario/parse.ts'
import { play } from '../../../sim/play/play.ts'
import { endMs, hostsOf, type Scenario, seedRunsInTheEnd, type Step } from '../../../sim/scenario/scenario.ts'
import { STEP_KINDS } from '../../../sim/scenario/table.ts'
import { bounds } from '../../../src/index.ts'
import { worldOf } from '../plans.ts'

const DRAWN: readonly Scenario[] = Array.from({ length: 300 }, (_, seed) => drawScenario(seed))

const isHeavy = (scenario: Scenario): boolean => scenario.warm === true

const hasLateReplies = ({ network, steps }: Scenario): boolean => network === undefined && steps.some((step) => step.do === 'leave')

const hasBrokenLinks = (scenario: Scenario): boolean => scenario.network === undefined && !isHeavy(scenario) && !hasLateReplies(scenario)

/** Enough to see how often something is drawn. */
const SEEDS = Array.from({ length: 300 }, (_, seed) => seed)

function doing(kind: Step['do'], { steps }: Scenario): readonly Step[] {
  return steps.filter((step) => step.do === kind)
}

describe('A drawn scenario', () => {
  it('follows from its seed alone', () => {
    expect(drawScenario(7)).toEqual(drawScenario(7))
    expect(drawScenario(7)).not.toEqual(drawScenario(8))
  })

  it('is a scenario, of 3 to 64 members, in which a seed runs in the end and all that went wrong can mend', () => {
    for (const scenario of DRAWN) {
      expect(scenarioProblems(scenario)).toEqual([])
      expect(seedRunsInTheEnd(scenario)).toBe(true)
      expect(scenario.members).toBeGreaterThanOrEqual(3)
      expect(scenario.members).toBeLessThanOrEqual(64)
      expect(bounds({ ...scenario.settings, members: hostsOf(scenario).length }).convergenceMs).toBeLessThan(300_000)
    }
  })

  it('is of any size, and mostly small; as long as that allows; with any settings; and does anything that can be done', () => {
    const sizes = DRAWN.map(({ members }) => members)
    expect(Math.min(...sizes)).toBe(3)
    expect(Math.max(...sizes)).toBeGreaterThan(32)
    expect(sizes.filter((size) => size <= 8).length).toBeGreaterThan(DRAWN.length / 2)
    expect(Math.max(...DRAWN.filter(({ settings }) => settings?.profile === 'lan').map(endMs))).toBeLessThanOrEqual(120_000)
    expect(new Set(DRAWN.map(({ settings }) => settings?.profile))).toEqual(new Set(['lan', 'wan', 'local', 'fast']))
    // Faults of disks are drawn for those who name them.
    expect(STEP_KINDS.filter((kind) => !DRAWN.some((scenario) => doing(kind, scenario).length > 0))).toEqual(['full-disk', 'slow-disk'])
  })

  it('is one of heavy load for a few seeds, with up to 50 peers and no other fault', () => {
    const heavy = DRAWN.filter(isHeavy)
    expect(heavy.length).toBeLessThan(DRAWN.length / 20)
    expect(Math.max(...heavy.map(({ members }) => members))).toBeGreaterThan(40)
    expect(new Set(heavy.map(({ steps }) => steps.map((step) => step.do).join()))).toEqual(new Set(['network,publish', 'block-service,publish']))
  })

  it('has lasting broken links for some seeds, and presence, leases and suspends among other faults too', () => {
    const broken = DRAWN.filter(hasBrokenLinks)
    expect(broken.length).toBeGreaterThan(DRAWN.length / 20)
    expect(new Set(broken.map((scenario) => doing('cut', scenario).length))).toEqual(new Set([0, 1, 2]))
    for (const scenario of broken) expect(endMs(scenario)).toBeGreaterThanOrEqual(25_000)
    const others = JSON.stringify(DRAWN.filter((one) => !isHeavy(one) && !hasBrokenLinks(one)))
    for (const word of ['presence', 'acquire', 'release', 'suspend']) expect(others).toContain(`"${word}"`)
  })

  it('has for some seeds a responder that leaves while its caller is paused or unreachable', () => {
    const late = DRAWN.filter(hasLateReplies)
    expect(late.length).toBeGreaterThan(DRAWN.length / 50)
    expect(new Set(late.map(({ steps }) => steps.map((step) => step.do).slice(0, 3).join()))).toEqual(new Set(['ask,pause,leave', 'ask,cut,leave']))
    for (const { seed, steps } of late) {
      expect(steps[0]).toMatchObject({ to: steps[2].host })
      expect(doing('ask', drawScenario(seed, { calls: [] }))).toEqual([])
    }
  })

  it('has steps at any distance from each other', () => {
    const gaps = DRAWN.flatMap(({ steps }) => steps.slice(1).map(({ atMs }, index) => atMs - steps[index].atMs))
    for (const least of [1, 10, 100, 1000]) {
      expect(gaps.filter((ms) => ms >= least && ms < 10 * least).length).toBeGreaterThan(DRAWN.length / 2)
    }
  })

  it('has times and numbers that read well', () => {
    expect(DRAWN.flatMap(({ steps }) => steps).filter(({ atMs }) => !Number.isInteger(atMs))).toEqual([])
    expect(JSON.stringify(DRAWN).match(/[\d.]+\.\d{5}\d*/g) ?? []).toEqual([])
  })

  it('without one kind of fault has the others where they were', () => {
    for (const scenario of DRAWN.filter((one) => doing('crash', one).length > 0 && doing('partition', one).length > 0)) {
      const calm = drawScenario(scenario.seed, { faults: FAULT_KINDS.filter((kind) => kind !== 'crash') })
      expect(doing('crash', calm)).toEqual([])
      for (const kind of ['partition', 'pause', 'block', 'leap', 'network', 'vanish', 'metadata'] as const) {
        expect(doing(kind, calm)).toEqual(doing(kind, scenario))
      }
      expect(calm.network).toEqual(scenario.network)
    }
  })

  it('has a second process under a name in use now and then, never that of the first; without it a seed has the same world', () => {
    const shared = DRAWN.filter(({ steps }) => steps.some((step) => step.do === 'add' && step.as !== undefined))
    expect(shared.length).toBeGreaterThan(DRAWN.length / 10)
    expect(shared.length).toBeLessThan(DRAWN.length / 4)
    for (const { seed, steps, options = {}, ...world } of DRAWN) {
      const others = steps.filter((step) => step.do !== 'add' || step.as === undefined)
      const { options: ofOthers = {}, ...alone } = drawScenario(seed, { namesakes: false })
      expect(alone).toEqual({ seed, ...world, steps: others })
      expect(options).toMatchObject(ofOthers)
      expect(steps.filter((step) => step.do === 'add' && step.as === 'm0')).toEqual([])
    }
  })

  it('stays within what is asked for', () => {
    for (let seed = 0; seed < 50; seed++) {
      const { members, settings, steps } = drawScenario(seed, { membersAtLeast: 4, membersAtMost: 5, profiles: ['wan'], lengthAtMostMs: 10_000, faults: ['pause'] })
      expect([4, 5]).toContain(members)
      expect(settings?.profile).toBe('wan')
      expect(steps.filter((step) => !['pause', 'leave', 'restart', 'add', 'metadata', 'broadcast', 'broadcasts', 'send', 'ask', 'publish', 'call'].includes(step.do))).toEqual([])
      expect(steps.filter(({ atMs }) => atMs > 10_000)).toEqual([])
    }
    expect(() => drawScenario(1, { membersAtLeast: 5, membersAtMost: 4 })).toThrow(/membersAtLeast must not exceed membersAtMost.* 5 and 4/)
  })

  it('has whatever can happen among two, or to one, which stays alone', async () => {
    for (let seed = 0; seed < 100; seed++) {
      const [one, two] = [1, 2].map((members) => drawScenario(seed, { membersAtLeast: members, membersAtMost: members })) as [Scenario, Scenario]
      expect([one, two].map(scenarioProblems)).toEqual([[], []])
      expect([hostsOf(one).length, two.members]).toEqual([1, 2])
      if (seed < 20) expect((await play(one)).outcome).toEqual({ ok: true })
    }
  })

  it('leaves to a service what members say and what metadata they have', () => {
    for (const { steps: _, thread: _thread, hungAfterMs: _hungAfterMs, mtu: _mtu, ...world } of DRAWN.slice(0, 50).filter((one) => one.network !== undefined)) {
      const { seed } = world
      const { steps, ...drawn } = drawScenario(seed, { calls: [] })
      expect(steps.filter((step) => step.do === 'metadata' || step.do === 'broadcast' || 'bytes' in step)).toEqual([])
      expect(drawn).toEqual(world)
      expect([drawScenario(seed, { moments: [] }), worldOf({ service: './shop.js' }, { seed })]).toEqual([{ ...drawn, steps }, { ...drawn, steps }])
    }
  })

  it('has for a service few steps at the very end, where nothing would follow from them, and many for members alone', () => {
    const lengthAtMostMs = 8000
    const atTheEnd = (constraints: DrawConstraints): number => {
      const steps = SEEDS.flatMap((seed) => drawScenario(seed, { membersAtMost: 4, profiles: ['local'], lengthAtMostMs, ...constraints }).steps)
      return steps.filter(({ atMs }) => atMs === lengthAtMostMs).length / steps.length
    }
    expect(atTheEnd({ calls: ['a'], moments: ['write'] })).toBeLessThan(0.02)
    expect(atTheEnd({})).toBeGreaterThan(0.1)
  })

  it.each<readonly [what: string, constraints: DrawConstraints, sizes: readonly number[]]>([
    ['from one member on', { membersAtLeast: 1, membersAtMost: 4 }, [1, 2, 3, 4]],
    ['for a service', { membersAtMost: 5, calls: [] }, [3, 4, 5]],
    ['where they are large', { membersAtLeast: 70, membersAtMost: 72, calls: [] }, [70, 71, 72]],
  ])('has each size between the bounds about as often as the others %s', (_, constraints, sizes) => {
    const drawn = SEEDS.map((seed) => drawScenario(seed, constraints).members)
    expect(new Set(drawn)).toEqual(new Set(sizes))
    for (const size of sizes) expect(drawn.filter((one) => one === size).length).toBeGreaterThan(drawn.length / sizes.length / 2)
  })

  it('has a kind of fault in about half of the worlds, but the only one that is named for a service in all where it is drawn', () => {
    const share = (constraints: DrawConstraints): number => SEEDS.filter((seed) => doing('pause', drawScenario(seed, constraints)).length > 0).length / SEEDS.length
    expect(share({ faults: ['pause'] })).toBeLessThan(0.5)
    expect(share({ faults: ['pause', 'crash'], calls: [] })).toBeLessThan(0.5)
    expect(share({ faults: ['pause'], calls: [] })).toBeGreaterThan(0.6)
  })

  it.each([
    ['1', {}, 'seed must be a whole number'],
    [1.5, {}, 'seed must be a whole number'],
    [undefined, {}, 'seed must be a whole number'],
    [1, { membersAtLeast: 0, membersAtMost: 1 }, 'membersAtLeast must be'],
    [1, { membersAtMost: '5' }, 'membersAtMost must be'],
    [1, { lengthAtMostMs: Infinity }, 'lengthAtMostMs must be'],
    [1, { profiles: [] }, 'profiles must be an array'],
    [1, { profiles: ['moon'] }, 'profiles[0] must be one of "lan"'],
    [1, { faults: ['nope'] }, 'faults[0] must be one of "loss"'],
    [1, { namesakes: 'no' }, 'namesakes must be true or false'],
    [1, { members: 5 }, 'members is not an option'],
    [1, null, 'it must be'],
  ] as const)('is refused for the seed %j and the constraints %j', (seed, constraints, said) => {
    const draw = drawScenario as (seed: unknown, constraints: unknown) => Scenario
    expect(() => draw(seed, constraints)).toThrow(expect.objectContaining({ code: 'SIMULATION_OPTIONS', message: expect.stringContaining(said) }))
  })

  it('is never drawn from nothing, which would take for ever', () => {
    expect(() => new Dice(1).whole(0, -1)).toThrow(RangeError)
    expect(() => new Dice(1).one([])).toThrow(RangeError)
  })
})

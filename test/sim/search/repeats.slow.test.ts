import { describe, expect, it } from 'vitest'
import { shrink } from '../../../sim/index.ts'
import { linkStates } from '../../../sim/record/links.ts'
import { HARSH_SHAPE_FAULTS } from '../../../sim/scenario/constraints.ts'
import { allDownAtMs, membersAt } from '../../../sim/scenario/deploy/running.ts'
import { partialPartitionsOf } from '../../../sim/scenario/partial/bridges.ts'
import { repetitionStarts } from '../../../sim/scenario/repeats/repetitions.ts'
import { firstHosts } from '../../../sim/scenario/scenario.ts'
import { turnsFrom } from '../../../sim/scenario/turns.ts'
import { examine } from '../../../sim/search/examine.ts'
import { resolveProperty } from '../../../sim/search/options.ts'
import { IS_FULL } from '../../full.ts'
import { ordinaryOptions, podNames } from '../../ordinary.ts'
import { FIRST_SEED } from '../../seeds.ts'
import { generateScenario } from '../plans.ts'

/** The scenarios of one search that repeat a fault. */
function generate(options) {
  const property = resolveProperty({ faults: 'harsh', calls: ['write'], call() {}, ...options })
  const turns = turnsFrom(property.seed, property)
  return Array.from({ length: property.runs }, () => turns.next().value)
    .filter(({ theme }) => theme === 'repeats')
    .map(({ seed, theme }) => generateScenario(property, seed, { theme }))
}

const stepsOf = ({ steps }, kind) => steps.filter((step) => step.do === kind)
const isWithinSecond = (one, other) => one.atMs < other.atMs && other.atMs < one.atMs + 1000

describe.each([1, -333, FIRST_SEED])('A harsh search from seed %i', (seed) => {
  const scenarios = generate({ seed, members: 3 })

  it('has a crash loop while another member is down', () => {
    const degradedStarts = (scenario) =>
      stepsOf(scenario, 'restart').filter(({ atMs }) => membersAt(scenario, atMs).length === 2)
    const loops = scenarios.map(degradedStarts).filter((starts) => starts.every(({ host }) => host === starts[0].host))
    expect(Math.max(...loops.map(({ length }) => length))).toBeGreaterThanOrEqual(6)
  })

  it('crashes each member just after a call, and restarts a peer before it can have noticed', () => {
    const lost = scenarios.flatMap((scenario) =>
      stepsOf(scenario, 'crash').filter(
        (crash) =>
          stepsOf(scenario, 'call').some((call) => call.host === crash.host && isWithinSecond(call, crash)) &&
          stepsOf(scenario, 'restart').some((restart) => restart.host !== crash.host && isWithinSecond(crash, restart)),
      ),
    )
    expect(new Set(lost.map(({ host }) => host)).size).toBe(3)
  })

  it.each(['crash', 'restart', 'pause', 'partition', 'cut'])('repeats a %s for about a minute', (kind) => {
    const spans = scenarios.map((scenario) => stepsOf(scenario, kind)).filter(({ length }) => length >= 5)
    expect(Math.max(...spans.map((steps) => steps.at(-1).atMs - steps[0].atMs))).toBeGreaterThan(50_000)
  })

  it('puts each member behind a bridge', () => {
    const hosts = (scenario) => new Set([...partialPartitionsOf(scenario).keys()].flatMap(({ from }) => from))
    expect(scenarios.map((scenario) => hosts(scenario).size)).toContain(3)
  })
})

describe('Repeated faults', () => {
  it.each([
    [164, 22, {}],
    [140, 22, { members: 2 }],
    [130, 22, { members: 1 }],
    [60, 0, { faults: 'thorough' }],
    [20, 0, { faults: [...HARSH_SHAPE_FAULTS, 'deploy', 'partial-partition'] }],
  ])('of %i runs take %i with %j', (runs, count, options) => {
    expect(resolveProperty({ faults: 'harsh', ...options }).runs).toBe(runs)
    expect(generate(options)).toHaveLength(count)
  })

  it.each([2, 3, 5, 50])('leave a survivor among %i, and all members running in the end', (members) => {
    for (const scenario of generate({ members, runs: 450 })) {
      const withGaps = scenario.steps.flatMap((step) =>
        step.do === 'restart' ? [{ ...step, do: 'crash' }, step] : step,
      )
      expect(allDownAtMs({ ...scenario, steps: withGaps })).toBeUndefined()
      expect(membersAt(scenario, Infinity)).toHaveLength(members)
    }
  })

  it('in pairs do not end all three members within ten seconds', () => {
    for (const scenario of generate({ members: 3, runs: 900 })) {
      const losses = scenario.steps.filter(
        (step) => ['crash', 'restart'].includes(step.do) && membersAt(scenario, step.atMs - 1).includes(step.host),
      )
      for (const { atMs } of losses) {
        const near = losses.filter((other) => other.atMs >= atMs && other.atMs <= atMs + 10_000)
        expect(new Set(near.map(({ host }) => host)).size).toBeLessThan(3)
      }
    }
  })

  it('leave a service four seconds to recover between visits', () => {
    // The second pattern crashes each member in turn.
    const visits = generate({ members: 3, runs: 900 }).filter((_, turn) => turn % 22 === 1)
    const gaps = visits.flatMap((scenario) =>
      stepsOf(scenario, 'crash')
        .slice(1)
        .map(({ atMs }) => atMs - stepsOf(scenario, 'restart').findLast((restart) => restart.atMs <= atMs).atMs),
    )
    expect(gaps.length).toBeGreaterThan(10)
    expect(Math.min(...gaps)).toBeGreaterThanOrEqual(4000)
  })

  it('keep a link broken through the heals of other faults', () => {
    // The eleventh pattern always has one.
    const degraded = generate({ members: 4, runs: 3000 }).filter((_, turn) => turn % 22 === 10)
    expect(degraded.some((scenario) => stepsOf(scenario, 'heal').length > 3)).toBe(true)
    for (const scenario of degraded) {
      const [{ atMs, from, to }] = stepsOf(scenario, 'cut')
      for (const { fromMs, toMs, blocked } of linkStates(scenario.steps, firstHosts(scenario))) {
        if (toMs > atMs && fromMs < atMs + 60_000) expect(blocked.has(...blocked.numbered([...from, ...to]))).toBe(true)
      }
    }
  })

  it.each([0, 1, 9001, 33_333])('begin within a lengthAtMostMs of %i', (lengthAtMostMs) => {
    const steps = generate({ lengthAtMostMs }).flatMap((scenario) => scenario.steps)
    const faults = steps.filter((step) => !['call', 'heal', 'restart'].includes(step.do))
    expect(faults.length).toBeGreaterThan(0)
    expect(faults.filter(({ atMs }) => atMs > lengthAtMostMs)).toEqual([])
  })

  it('are survived by ordinary members', async () => {
    for (const scenario of generate({ members: podNames(4), ...(IS_FULL ? { seed: FIRST_SEED } : { runs: 20 }) })) {
      const { report } = await examine(scenario, { options: ordinaryOptions })
      expect(report.outcome).toEqual({ ok: true })
    }
  })
})

describe('Shrinking', () => {
  const call = (atMs) => ({ atMs, do: 'call', host: 'm1', with: 'add' })

  it.each([
    [
      { do: 'crash', host: 'm1' },
      { do: 'restart', host: 'm1' },
    ],
    [{ do: 'partition', groups: [['m1']] }, { do: 'heal' }],
  ])('takes %j from sixteen repetitions to the three that fail, in few plays', async (fault, end) => {
    const steps = Array.from({ length: 16 }, (_, index) => 5003 + 4111 * index).flatMap((atMs) => [
      call(atMs - 70),
      { ...fault, atMs },
      { ...end, atMs: atMs + 1900 },
      call(atMs + 2000),
    ])
    const fails = (candidate) =>
      candidate.steps
        .map((step) => step.do)
        .join()
        .split(`call,${fault.do},${end.do}`).length > 3
    const { scenario } = await shrink({ seed: 1, members: 3, steps }, fails, { playsAtMost: 12 })
    expect(stepsOf(scenario, fault.do)).toHaveLength(3)
    expect(stepsOf(scenario, 'call')).toHaveLength(6)
  })

  it('takes the steps of one instant for one repetition', () => {
    const steps = [5003, 9114, 13_225].flatMap((atMs) => [
      call(atMs - 70),
      { atMs, do: 'cut', from: ['m1'], to: ['m2'] },
      { atMs, do: 'cut', from: ['m2'], to: ['m1'] },
      { atMs: atMs + 1900, do: 'heal' },
    ])
    expect(repetitionStarts(steps, 'cut')).toEqual([0, 4, 8])
  })

  const withClocks = {
    seed: 1,
    members: 3,
    clocks: { m0: { aheadMs: 5000 }, m2: { aheadMs: -700 } },
    network: { loss: 0.1 },
    steps: [
      ...Array.from({ length: 80 }, (_, index) => call(1000 + 37 * index)),
      { atMs: 9000, do: 'leap', host: 'm2', byMs: 3000 },
    ],
  }
  const overflows = (scenario) => stepsOf(scenario, 'call').length >= 60

  it('removes needless clocks and loss before the calls use up its plays', async () => {
    const { scenario } = await shrink(withClocks, overflows, { playsAtMost: 4 })
    expect([scenario.clocks, scenario.network, stepsOf(scenario, 'leap')]).toEqual([undefined, undefined, []])
  })

  it('keeps only the clock that matters', async () => {
    const fails = (scenario) => overflows(scenario) && scenario.clocks?.m2 !== undefined
    const { scenario } = await shrink(withClocks, fails, { playsAtMost: 10 })
    expect(scenario.clocks).toEqual({ m2: { aheadMs: -700 } })
  })
})

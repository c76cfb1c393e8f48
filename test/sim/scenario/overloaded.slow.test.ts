import { afterEach, describe, expect, it, vi } from 'vitest'
import { describeScenario, drawScenario, parseScenario, play, scenarioText } from '../../../sim/index.ts'
import { drawOverloaded } from '../../../sim/scenario/overloaded.ts'
import { CpuWait } from '../../../src/protocol/overload/cpu-wait.ts'
import { sample } from '../../full.ts'
import { worldOf } from '../plans.ts'

const drawn = (limits = {}) => Array.from({ length: 1000 }, (_, seed) => drawOverloaded(seed, limits) ?? []).flat()
const OVERLOADED = drawn()
const has = (kind) => (scenario) => scenario.steps.some((step) => step.do === kind)
const slowed = (factor) => (scenario) => ({
  ...scenario,
  steps: scenario.steps.map((step) => (step.do === 'busy' ? { ...step, datagramMs: step.datagramMs * factor } : step)),
})

afterEach(() => void vi.restoreAllMocks())

describe('Overloaded scenarios', () => {
  it('are described, and read as they were written', () => {
    expect(describeScenario(OVERLOADED[0])).toContain('traffic must be idle 30 s after the last step')
    for (const scenario of OVERLOADED) expect(parseScenario(scenarioText(scenario))).toEqual(scenario)
  })

  it('are generated only by a swarm without user code', () => {
    expect(OVERLOADED.filter(({ seed }) => worldOf({}, { seed }).internal?.idleWithinMs).length).toBeGreaterThan(5)
    for (const { seed } of OVERLOADED) {
      expect(worldOf({ service: './shop.js' }, { seed })).not.toHaveProperty('internal')
      expect(drawScenario(seed)).not.toHaveProperty('internal')
    }
  })

  it('keep to the limits', () => {
    for (const limits of [
      { membersAtMost: 15 },
      { lengthAtMostMs: 40_000 },
      { profiles: ['wan'] },
      { faults: ['cut'] },
    ])
      expect(drawn(limits)).toEqual([])
    expect(drawn({ faults: ['busy'] }).map(({ seed }) => seed)).toEqual(
      OVERLOADED.filter(has('add')).map(({ seed }) => seed),
    )
  })

  // At the generated load, arrivals cost so few packets that members survive them even without feedback. A scale-out needs none at all.
  it.each(sample(['restart', 'heal']))('catch a mutant without feedback if slowed, after the step %s', async (kind) => {
    const mutant = vi.spyOn(CpuWait.prototype, 'onWakeUp').mockReturnValue(0)
    const scenarios = [1.25, 1.5].flatMap((factor) => OVERLOADED.filter(has(kind)).map(slowed(factor)))
    while (scenarios.length > 0 && (await play(scenarios[0])).outcome.checker !== 'overload') scenarios.shift()
    expect(scenarios).not.toEqual([])
    mutant.mockRestore()
    expect((await play(scenarios[0])).outcome).toEqual({ ok: true })
  })
})

describe('The overload checker', () => {
  const played = async (...steps) =>
    (await play({ seed: 1, members: 4, warm: true, internal: { idleWithinMs: 5000 }, steps })).outcome
  const split = [
    {
      atMs: 1013,
      do: 'partition',
      groups: [
        ['m0', 'm1'],
        ['m2', 'm3'],
      ],
    },
    { atMs: 21_000, do: 'heal' },
  ]

  it('accepts removals across a partition, and of a dead member', async () => {
    expect(await played(...split, { atMs: 30_000, do: 'crash', host: 'm3' })).toEqual({ ok: true })
  })

  it('accepts no other removal', async () => {
    expect(await played(...split, { atMs: 30_000, do: 'pause', host: 'm3', forMs: 20_000 })).toMatchObject({
      message: expect.stringMatching(/^overload: m\d removed m3/),
    })
  })

  it('catches traffic that stays high', async () => {
    const fanOut = { via: 'send', forMs: 16_000, everyMs: 200 }
    expect(await played({ atMs: 1013, do: 'publish', host: 'm0', count: 1, bytes: 100, fanOut })).toMatchObject({
      message: expect.stringContaining('overload: traffic is not back at its idle rate by 6013 ms'),
    })
  })
})

import { describe, expect, it } from 'vitest'
import { describeScenario, drawScenario, parseScenario, play, scenarioText, shrink } from '../../../sim/index.ts'
import { COMMON_FAULTS } from '../../../sim/kernel/faults.ts'
import { drawSaturated } from '../../../sim/scenario/saturated.ts'
import { drawUntidy } from '../../../sim/scenario/untidy.ts'
import { worldOf } from '../plans.ts'

const drawn = (limits = {}) => Array.from({ length: 1000 }, (_, seed) => drawSaturated(seed, limits) ?? []).flat()
const SATURATED = drawn()
const rates = ({ steps }) => new Set(steps.flatMap((step) => step.options?.bytesPerSecond ?? []))

describe('Saturated scenarios', () => {
  it.each([
    ['near subscribers', ({ internal }) => internal.site !== undefined],
    ['dozens of subscribers', ({ members }) => members > 64],
    ['restarts', ({ steps }) => steps.some((step) => step.do === 'restart')],
    ['a slowing uplink', (scenario) => rates(scenario).size > 1],
  ])('include %s', (_title, matches) => {
    expect(SATURATED.filter(matches).length).toBeGreaterThan(3)
  })

  it('are read as they were written', () => {
    for (const scenario of SATURATED) expect(parseScenario(scenarioText(scenario))).toEqual(scenario)
  })

  it('are generated only by a swarm without user code', () => {
    const scenario = SATURATED.find(({ seed }) => drawUntidy(seed, {}) === undefined)
    const { seed } = scenario
    expect(worldOf({}, { seed })).toEqual(scenario)
    expect(worldOf({ service: './shop.js' }, { seed })).not.toHaveProperty('internal')
    expect(drawScenario(seed)).not.toHaveProperty('internal')
  })

  it('keep to the limits', () => {
    for (const limits of [{ membersAtMost: 6 }, { lengthAtMostMs: 500 }, { profiles: ['wan'] }, { faults: ['loss'] }])
      expect(drawn(limits)).toEqual([])
    expect(new Set(drawn({ membersAtLeast: 9, membersAtMost: 9 }).map(({ members }) => members))).toEqual(new Set([9]))
  })

  it('lose only their restarts if that kind is left out', () => {
    const expected = SATURATED.map((scenario) => ({
      ...scenario,
      steps: scenario.steps.filter((step) => step.do !== 'leave' && step.do !== 'restart'),
    }))
    expect(drawn({ faults: COMMON_FAULTS.filter((kind) => kind !== 'restart') })).toEqual(expected)
  })
})

describe('A site', () => {
  const steps = [
    { atMs: 0, do: 'network', uplink: 'm1', options: { bytesPerSecond: 20_000 } },
    { atMs: 0, do: 'publish', host: 'm1', count: 1, bytes: 4000 },
    { atMs: 1000, do: 'network', uplink: 'm1', options: {} },
  ]
  const scenario = { seed: 1, members: 3, warm: true, internal: { site: ['m1', 'm2'] }, steps }

  it('lies ahead of the uplink', async () => {
    const arrivals = {}
    await play(scenario, {
      onSimulation(sim) {
        for (const host of ['m0', 'm2'])
          sim
            .cluster(host)
            .topic('rollcall-sim')
            .subscribe(() => (arrivals[host] = sim.now))
      },
    })
    expect(arrivals.m2).toBeLessThan(20)
    expect(arrivals.m0).toBeGreaterThan(200)
  })

  it('is described, checked, and renamed by shrinking', async () => {
    expect(describeScenario(scenario)).toContain('no uplink lies between m1 and m2')
    expect(() => parseScenario({ ...scenario, members: 2 })).toThrow('internal.site[1] must be one of the first')
    const shrunk = await shrink(scenario, ({ internal }) => internal?.site?.length === 2)
    expect(parseScenario(shrunk.scenario)).toMatchObject({ members: 2, internal: { site: ['m0', 'm1'] } })
  })
})

describe('The limit on false suspicions', () => {
  const played = async (...steps) =>
    (await play({ seed: 1, members: 4, warm: true, internal: { falseSuspicionsAtMost: 1 }, steps })).outcome
  const pause = (atMs, host) => ({ atMs, do: 'pause', host, forMs: 2600 })

  it('counts an accusation once, and none of a member that has ended', async () => {
    expect(await played(pause(1013, 'm1'), { atMs: 9000, do: 'vanish', host: 'm3' })).toEqual({ ok: true })
  })

  it('fails a run with more', async () => {
    expect(await played(pause(1013, 'm1'), pause(9013, 'm2'))).toMatchObject({
      checker: 'blameless',
      message: expect.stringMatching(/again and again without a fault: m1 by m\d at .* m2 by m\d/),
    })
  })

  describe('with a peer ahead of the uplink', () => {
    const internal = { falseSuspicionsAtMost: 1, site: ['m0', 'm1'] }
    const uplink = (atMs, bytesPerSecond) => ({ atMs, do: 'network', uplink: 'm0', options: { bytesPerSecond } })
    const fanOut = { via: 'publish', forMs: 100, everyMs: 1 }
    /** The uplink slows 150-fold at the last message, so the queue lasts for many probe intervals. */
    const burst = (atMs) => [
      uplink(atMs, 105e6),
      { atMs, do: 'publish', host: 'm0', count: 1, bytes: 8000, fanOut },
      uplink(atMs + 100, 7e5),
    ]

    async function accusedIn(...bursts) {
      const incarnations = new Set()
      const steps = [...bursts, uplink(bursts.at(-1).atMs + 3000, 7e5)]
      const { outcome } = await play(
        { seed: 1, members: 16, warm: true, settings: { profile: 'fast' }, internal, steps },
        { onSimulation: (sim) => void sim.on('suspect', (_, { incarnation }) => incarnations.add(incarnation)) },
      )
      return { outcome, accusations: incarnations.size }
    }

    it('counts the accusations that one queue causes once', async () => {
      const { outcome, accusations } = await accusedIn(...burst(300))
      expect(accusations).toBeGreaterThan(1)
      expect(outcome).toEqual({ ok: true })
    })

    it('fails a run in which the queue builds up again', async () => {
      const { outcome } = await accusedIn(...burst(300), ...burst(4000))
      expect(outcome).toMatchObject({ message: expect.stringMatching(/without a fault: m0 by m\d+ at .*; m0 by /) })
    })
  })
})

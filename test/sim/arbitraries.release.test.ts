import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { linkOptions, scenario, type ScenarioConstraints, settings, step } from '../../sim/arbitraries.ts'
import { FAULT_KINDS, type FaultKind } from '../../sim/kernel/faults.ts'
import { linkCheck } from '../../sim/network/link-options.ts'
import { chosenIncident, planFor } from '../../sim/scenario/chosen.ts'
import { allowedDraws } from '../../sim/scenario/incidents.ts'
import { parseScenario, scenarioProblems, scenarioText } from '../../sim/scenario/parse.ts'
import { play } from '../../sim/play/play.ts'
import { aimOf, namedIn, type Scenario, seedRunsInTheEnd } from '../../sim/scenario/scenario.ts'
import { sentence } from '../../sim/scenario/sentences.ts'
import { STEP_KINDS } from '../../sim/scenario/table.ts'
import { problemsOf } from '../../src/input/checks.ts'
import { bounds } from '../../src/index.ts'

const TRAFFIC = ['metadata', 'broadcast', 'broadcasts', 'send', 'ask', 'publish']
const DEFAULT_STEPS = new Set(STEP_KINDS.filter((kind) => !kind.endsWith('-disk') && !TRAFFIC.includes(kind)))

/** What members without a service send, which the public arbitraries leave out. */
const ownPlan = { ...planFor(3, { faults: [], lengthAtMostMs: 20_000 }), hasService: false }
const traffic = fc.tuple(fc.constantFrom(...allowedDraws(ownPlan, [])), fc.array(fc.nat(999).map((n) => n / 1000), { minLength: 14 }))
  .map(([draw, choices]) => chosenIncident(draw, choices, ownPlan).filter((one) => TRAFFIC.includes(one.do)))
  .filter((steps) => steps.length > 0)

describe('Arbitrary scenarios', () => {
  it('are scenarios, in which a seed runs in the end, and the same after a file', async () => {
    await fc.assert(fc.property(scenario(), (one) => {
      expect(scenarioProblems(one)).toEqual([])
      expect(seedRunsInTheEnd(one)).toBe(true)
      expect(parseScenario(scenarioText(one))).toEqual(parseScenario(one))
      expect(one.members).toBeGreaterThanOrEqual(3)
      expect(one.members).toBeLessThanOrEqual(8)
    }))
  })

  it('stay between the bounds that are asked for', async () => {
    await fc.assert(fc.property(scenario({ membersAtLeast: 2, membersAtMost: 4, stepsAtMost: 3, lengthAtMostMs: 5000 }), ({ members, steps }) => {
      expect(members === 2 || members === 3 || members === 4).toBe(true)
      // One more where somebody has to be started in the end.
      expect(steps.length).toBeLessThanOrEqual(4)
      expect(steps.filter(({ atMs }) => atMs > 25_000)).toEqual([])
    }))
  })

  it('are not made with a constraint that is not there', () => {
    expect(() => scenario({ memberAtMost: 4 } as object)).toThrow('memberAtMost is not an option, did you mean membersAtMost?')
  })

  it('hold every kind of step but traffic and those of disks, which only matter to services with files and must be asked for', async () => {
    const kinds = async (constraints: ScenarioConstraints): Promise<ReadonlySet<string>> => {
      return new Set((await fc.sample(scenario(constraints), { seed: 1, numRuns: 300 })).flatMap(({ steps }) => steps.map((one) => one.do)))
    }
    expect(new Set([...(await kinds({})), ...(await kinds({ calls: ['a'] }))])).toEqual(DEFAULT_STEPS)
    expect(await kinds({ faults: ['full-disk', 'slow-disk'], moments: [] })).toEqual(new Set(['leave', 'add', 'restart', 'full-disk', 'slow-disk']))
  })

  it('are aimed with the kinds of faults, the moments and the profiles that are asked for', async () => {
    const aimed = await fc.sample(scenario({ faults: ['vanish', 'loss'], moments: ['write'], profiles: ['local'], calls: ['a'] }), { seed: 1, numRuns: 300 })
    const steps = aimed.flatMap((one) => one.steps)
    expect(new Set(aimed.map(({ settings: chosen }) => chosen?.profile))).toEqual(new Set(['local']))
    expect(new Set(aimed.flatMap(({ network = {} }) => Object.keys(network)))).toEqual(new Set(['latencyMs', 'loss']))
    expect(new Set(steps.map((one) => one.do))).toEqual(new Set(['leave', 'add', 'restart', 'vanish', 'call', 'network', 'link', 'heal']))
    expect(new Set(steps.map((one) => aimOf(one)?.moment))).toEqual(new Set([undefined, 'write']))
    expect(aimed.filter((one) => scenarioProblems(one).length > 0 || !seedRunsInTheEnd(one))).toEqual([])
  })

  it('take the names partition, leave and add, and have no fault that was not asked for', async () => {
    const kinds = async (faults) => {
      return new Set((await fc.sample(scenario({ faults, moments: [] }), { seed: 1, numRuns: 100 })).flatMap(({ steps }) => steps.map((one) => one.do)))
    }
    expect(await kinds(['partition', 'leave', 'add'])).toEqual(new Set(['leave', 'add', 'restart', 'partition', 'heal']))
    expect(await kinds(['address-reuse'])).toEqual(new Set(['leave', 'add', 'restart', 'addresses']))
  })

  it('can have each kind of fault', async () => {
    const missing: string[] = []
    // The port of a process that has ended refuses, and the buffer of one that stands still overflows.
    const others: { readonly [Kind in FaultKind]?: FaultKind } = { refused: 'crash', buffer: 'pause' }
    for (const kind of FAULT_KINDS.filter((one) => !one.endsWith('-disk'))) {
      const faults = [kind, others[kind] ?? kind]
      const worlds = await fc.sample(scenario({ membersAtMost: 3, lengthAtMostMs: 5000, profiles: ['local'], faults }), { seed: 3, numRuns: 50 })
      let happened = false
      for (const world of worlds) happened ||= ((await play(world, { checks: false })).faults[kind] ?? 0) > 0
      if (!happened) missing.push(kind)
    }
    expect(missing).toEqual([])
  })

  it('are played with traffic, and the cluster comes through them', async () => {
    await fc.assert(fc.property(scenario({ membersAtMost: 5, stepsAtMost: 6, lengthAtMostMs: 20_000 }), fc.array(traffic, { minLength: 1, maxLength: 3 }), async (one, sent) => {
      const steps = [...one.steps, ...sent.flat()].sort((a, b) => a.atMs - b.atMs)
      expect((await play({ ...one, steps })).outcome).toEqual({ ok: true })
    }), { numRuns: 15, seed: 7 })
  })

  it('shrink to what it takes: fewest members and steps, the first hosts, short times', async () => {
    const isFine = ({ members, steps }: Scenario): boolean => {
      return members < 4 || !steps.some((one) => one.do === 'pause' && one.forMs >= 2500)
    }
    let counterexample
    const keep = () => ({ onAllRunsComplete: (details) => void ({ counterexample } = details) })
    await expect(fc.assert(fc.property(scenario(), isFine), { seed: 3, numRuns: 1000, plugins: [keep] })).rejects.toThrow()
    expect(counterexample?.[0]).toEqual({ seed: 0, members: 4, steps: [{ atMs: 0, do: 'pause', host: 'm0', forMs: 2500 }] })
  })
})

describe('Arbitrary parts', () => {
  it('are steps about the hosts that are given, and sentences', async () => {
    await fc.assert(fc.property(step(['m0', 'm1'], { lengthAtMostMs: 5000 }), (one) => {
      expect(one.atMs).toBeLessThanOrEqual(5000)
      expect(sentence(one)).toMatch(/^At .*\.$/)
    }))
  })

  it('are steps of every kind that scenarios have, with the names that are given', async () => {
    const samples = [{}, { calls: ['a'] }].map((constraints) => fc.sample(step(['a', 'b'], constraints), { seed: 1, numRuns: 1000 }))
    const steps = (await Promise.all(samples)).flat()
    expect(new Set(steps.map((one) => one.do))).toEqual(DEFAULT_STEPS)
    expect(new Set(steps.flatMap(namedIn).map(({ host }) => host))).toEqual(new Set(['a', 'b']))
    expect(() => step([])).toThrow('hosts must name at least one host')
  })

  it('are options of links as a simulation takes them', async () => {
    await fc.assert(fc.property(linkOptions(), (options) => {
      expect(problemsOf(options, linkCheck)).toEqual([])
    }))
  })

  it('are settings as a cluster takes them', async () => {
    await fc.assert(fc.property(settings(), (options) => {
      expect(() => bounds({ ...options, members: 8 })).not.toThrow()
    }))
  })
})

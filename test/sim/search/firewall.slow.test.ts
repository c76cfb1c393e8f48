import { describe, expect, it } from 'vitest'
import { FAULTS, placed } from '../../../sim/cli/faults.ts'
import { checkProperty, describeScenario, parseScenario, scenarioText, shrink } from '../../../sim/index.ts'
import { cutWords } from '../../../sim/network/firewall.ts'
import { HARSH_FAULTS } from '../../../sim/scenario/constraints.ts'
import { hasPartialKind } from '../../../sim/scenario/partial/bridges.ts'
import { turnsFrom } from '../../../sim/scenario/turns.ts'
import { resolveProperty } from '../../../sim/search/options.ts'
import { ordinaryOptions, podNames } from '../../ordinary.ts'
import { generateScenario, worldOf } from '../plans.ts'

const KIND = 'firewall'
const isFirewall = (scenario) => hasPartialKind(scenario, KIND)

function generate(options) {
  const property = resolveProperty({ faults: [KIND], ...options })
  const turns = turnsFrom(property.seed, property)
  return Array.from({ length: property.runs }, () => turns.next().value)
    .filter(({ theme }) => !['repeats', 'slow-service', 'reused-address'].includes(theme))
    .map(({ seed, theme }) => generateScenario(property, seed, { theme }))
}

describe("The fault 'firewall'", () => {
  it.each([
    [20, {}],
    [20, { membersAtLeast: 1, seed: -7 }],
    [10, { faults: [KIND, 'crash'] }],
    [10, { faults: [KIND, 'partial-partition'] }],
    [5, { faults: [KIND, 'partial-partition', 'deploy'] }],
  ])('keeps a bridge in %i runs of %j', (count, options) => {
    expect(generate(options).filter(isFirewall)).toHaveLength(count)
  })

  it('has each rule in one direction and in both, and never a plain drop', () => {
    const rules = generate({ runs: 60 }).map(({ steps }) =>
      steps.flatMap((step) => (step.do === 'cut' ? cutWords(step).join(' ') : [])).join(', '),
    )
    const either = ['stateful', 'reject', 'tcp', 'stateful reject', 'stateful reject tcp'].flatMap((one) => [
      one,
      `both ${one}`,
    ])
    expect(new Set(rules)).toEqual(new Set(either))
  })

  it("adds eight runs to 'harsh', and changes no other", () => {
    const scenarios = generate({ faults: 'harsh', members: 4 })
    const without = generate({ faults: HARSH_FAULTS.filter((fault) => fault !== KIND), members: 4, runs: 130 })
    expect(scenarios.filter(isFirewall)).toHaveLength(8)
    expect(scenarios.filter((scenario) => !isFirewall(scenario))).toEqual(without)
  })

  it('reaches a swarm, which can leave it out', () => {
    const flags = { generator: 'targeted', kinds: [KIND], members: [1, 4] }
    expect([undefined, 'cut'].map((without) => isFirewall(worldOf(flags, { seed: 1, without })))).toEqual([true, false])
  })

  it('is survived by members without a service, and counted', async () => {
    const coverage = await checkProperty({ faults: [KIND], members: podNames(3), options: ordinaryOptions, runs: 5 })
    expect(coverage.faults).toEqual({ [KIND]: 5 })
  })
})

describe('A cut step with options', () => {
  const cut = { atMs: 3217, do: 'cut', from: ['m0'], to: ['m1'] }
  const scenarioWith = (options) => ({ seed: 1, members: 2, steps: [{ ...cut, ...options }] })
  const all = { both: true, stateful: true, reject: true, protocol: 'tcp' }

  it('is stored whole, and its protocol is checked', () => {
    const parsed = parseScenario(scenarioWith({ ...all, protocol: 'TCP' }))
    expect(parseScenario(scenarioText(parsed))).toEqual(scenarioWith(all))
    expect(() => parseScenario(scenarioWith({ protocol: 'icmp' }))).toThrow('steps[0].protocol')
  })

  it('comes from the command line', () => {
    const [[step]] = placed([FAULTS.cut.read('m0/m1@3217ms..9s,both,stateful,reject,tcp')], 2, 1)
    expect(step).toEqual({ ...cut, ...all })
  })

  it.each([
    [{ both: true }, 'nothing gets from m0 to m1 or back any more'],
    [{ stateful: true }, 'a firewall drops new flows from m0 to m1.'],
    [{ protocol: 'udp' }, 'a firewall drops all UDP packets from m0 to m1.'],
    [all, 'a firewall rejects new TCP connections from m0 to m1 and back.'],
  ])('is described: %j', (options, words) => {
    expect(describeScenario(scenarioWith(options))).toContain(words)
  })

  it('keeps only the options that a failure needs', async () => {
    const { scenario } = await shrink(scenarioWith(all), ({ steps }) => steps.some(({ reject }) => reject))
    expect(scenario.steps).toEqual([{ ...cut, atMs: 0, reject: true }])
  })
})

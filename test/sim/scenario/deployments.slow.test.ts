import { describe, expect, it } from 'vitest'
import { expandSets } from '../../../sim/cli/service.ts'
import { parseScenario, scenarioText } from '../../../sim/index.ts'
import { allDownAtMs, membersAt } from '../../../sim/scenario/deploy/running.ts'
import { turnsFrom } from '../../../sim/scenario/turns.ts'
import { namedIn, seedRunsInTheEnd } from '../../../sim/scenario/scenario.ts'
import { resolveProperty } from '../../../sim/search/options.ts'
import { answersNode } from '../node/hosts.ts'
import { generateScenario, worldOf } from '../plans.ts'

answersNode()

/** The scenarios of a search, without its partial partitions. */
function generate(options) {
  const property = resolveProperty({ calls: ['a', 'b'], call: () => true, ...options })
  const turns = turnsFrom(property.seed, property)
  return Array.from({ length: property.runs }, () => turns.next().value)
    .filter(({ theme }) => theme === 'usual' || theme === 'deployment')
    .map(({ seed, theme }) => generateScenario(property, seed, { theme }))
}

const stepsOf = (scenarios, kind) => scenarios.flatMap(({ steps }) => steps.filter((step) => step.do === kind))
const isDeployment = ({ steps }) => steps.some((step) => step.graceMs !== undefined)

describe("The fault 'deploy'", () => {
  it.each([
    { faults: ['deploy'] },
    { faults: ['deploy', 'add'], members: 2, seed: -50 },
    { faults: ['deploy', 'add'], members: 50, runs: 12 },
    { faults: ['deploy', 'add', 'crash', 'partition'], members: ['a', 'b', 'c'] },
    { faults: ['deploy', 'add'], clients: 2, profiles: ['wan', 'local', 'fast'] },
    { faults: ['deploy', 'add'], lengthAtMostMs: 9001 },
    { faults: 'harsh' },
  ])('keeps a member running, and its scenarios can be saved, with %j', (options) => {
    const deployments = generate({ runs: 120, ...options }).filter(isDeployment)
    expect(deployments.length).toBeGreaterThan(0)
    for (const scenario of deployments) {
      expect(allDownAtMs(scenario)).toBeUndefined()
      expect(seedRunsInTheEnd(scenario)).toBe(true)
      expect(scenarioText(parseScenario(scenarioText(scenario)))).toBe(scenarioText(scenario))
    }
  })

  const scenarios = generate({ faults: ['deploy'], members: 4, runs: 60 })

  it('rolls all members over, some at new addresses, and adds none', () => {
    const stopped = scenarios.map((one) => new Set(stepsOf([one], 'leave').map(({ host }) => host)).size)
    expect(stopped).toContain(4)
    expect(new Set(stepsOf(scenarios, 'restart').map(({ newAddress }) => newAddress))).toEqual(
      new Set([true, undefined]),
    )
    expect(stepsOf(scenarios, 'add')).toEqual([])
  })

  it('sometimes has links of 2 to 80 ms', () => {
    const latencies = scenarios.flatMap(({ network }) => network?.latencyMs ?? [])
    expect(Math.min(...latencies)).toBeGreaterThanOrEqual(2)
    expect(Math.max(...latencies)).toBeGreaterThan(20)
    expect(Math.max(...latencies)).toBeLessThanOrEqual(80)
  })

  it('calls members that are stopping', () => {
    const isToStopping = (scenario) =>
      stepsOf([scenario], 'call').some(({ host, atMs }) => !membersAt(scenario, atMs).includes(host))
    expect(scenarios.some(isToStopping)).toBe(true)
  })

  it('meets a partition only if that is requested', () => {
    expect(stepsOf(scenarios, 'partition')).toEqual([])
    const deployments = generate({ faults: ['deploy', 'partition'] }).filter(isDeployment)
    expect(stepsOf(deployments, 'partition').length).toBeGreaterThan(0)
  })

  it("with 'add', starts new names and scales in again", () => {
    const isReplaced = (scenario) => {
      const members = membersAt(scenario, Infinity)
      return members.length === 4 && !members.includes('m1')
    }
    expect(generate({ faults: ['deploy', 'add'], members: 4 }).some(isReplaced)).toBe(true)
  })
})

it('Added hosts get calls and faults', () => {
  const scenarios = generate({ faults: ['add', 'crash', 'pause', 'partition'], members: 3, runs: 40 })
  const toNewcomers = scenarios.flatMap(({ steps }) =>
    steps.filter((step) => namedIn(step).some(({ host }) => host === 'm4')),
  )
  expect(new Set(toNewcomers.map((step) => step.do))).toEqual(
    new Set(['add', 'call', 'crash', 'restart', 'pause', 'partition']),
  )
})

it("The fault 'blackout' has all members down at once, and starts them again", () => {
  for (const scenario of generate({ faults: ['blackout'] })) {
    expect(allDownAtMs(scenario)).toBeDefined()
    expect(membersAt(scenario, Infinity)).toHaveLength(scenario.members)
  }
})

describe("faults: 'harsh'", () => {
  it('plays its deployments in addition to the usual scenario of each seed', () => {
    const scenarios = generate({ faults: 'harsh' })
    const usual = Array.from({ length: 90 }, (_, index) =>
      generateScenario(resolveProperty({ calls: ['a', 'b'], call: () => true, faults: 'harsh' }), index + 1, {
        theme: 'usual',
      }),
    )
    expect(scenarios).toHaveLength(108)
    expect(scenarios.filter((_, index) => index % 6 !== 5)).toEqual(usual)
  })

  it.each([
    [true, { faults: 'harsh' }],
    [false, { faults: 'harsh', members: 3 }],
    [false, { faults: 'harsh', membersAtMost: 3 }],
    [true, { faults: ['harsh', 'add'], members: 3 }],
  ])('adds hosts: %s, with %j', (adds, options) => {
    expect(stepsOf(generate(options), 'add').length > 0).toBe(adds)
  })

  it.each([
    [true, {}],
    [false, { members: 3 }],
    [false, { program: () => ({ entry: import.meta.url }) }],
    [true, { members: 3, faults: ['harsh', 'new-address'] }],
  ])('gives members new addresses: %s, with %j', (moves, options) => {
    const deployments = generate({ faults: 'harsh', ...options }).filter(isDeployment)
    expect(stepsOf(deployments, 'restart').some(({ newAddress }) => newAddress)).toBe(moves)
  })
})

it.each([
  ['deploy', true],
  ['deploy', false],
  ['blackout', true],
  ['blackout', false],
])('%s reaches a swarm (isProperty: %s)', (kind, isProperty) => {
  const worlds = { generator: 'targeted', kinds: expandSets([kind]), members: [3, 3], isProperty }
  const drawn = Array.from({ length: 8 }, (_, seed) => worldOf(worlds, { seed }))
  expect(drawn.some(isDeployment)).toBe(true)
  expect(drawn.every((scenario) => allDownAtMs(scenario) !== undefined)).toBe(kind === 'blackout')
})

import { describe, expect, it } from 'vitest'
import { expandSets } from '../../../sim/cli/service.ts'
import { checkProperty } from '../../../sim/index.ts'
import { namedIn, seedRunsInTheEnd } from '../../../sim/scenario/scenario.ts'
import { resolveProperty } from '../../../sim/search/options.ts'
import { generateScenario, worldOf } from '../plans.ts'

const entry = new URL('../play/backend.mjs', import.meta.url)
const application = {
  calls: ['a', 'b'],
  call: () => true,
  backends: { db: { entry, crashes: true }, cache: { entry } },
}

/** The scenarios of a search, without its deployments and partial partitions. */
function generate(options) {
  const property = resolveProperty({ ...application, faults: 'harsh', ...options })
  return Array.from({ length: options.runs ?? Math.min(90, property.runs) }, (_, index) =>
    generateScenario(property, property.seed + index, { theme: 'usual' }),
  )
}

const stepsOf = (scenarios) => scenarios.flatMap(({ steps }) => steps)
const kindsOf = (steps) =>
  [...new Set<string>(steps.map((step) => (step.reset ? 'reset' : step.failover ? 'failover' : step.do)))]
    .sort()
    .join(' ')

describe("faults: 'harsh'", () => {
  const scenarios = generate({})
  const steps = stepsOf(scenarios)

  it.each([['Harsh'], [['HARSH', 'crash']]])('may be written %j', (faults) => {
    expect(resolveProperty({ faults })).toEqual(resolveProperty({ faults: 'harsh' }))
  })

  it('stalls any backend, and stops only one that may crash', () => {
    const of = (name) => steps.filter((step) => namedIn(step).some(({ host }) => host === name))
    expect(kindsOf(of('cache'))).toBe('cut failover hold partition pause reset')
    expect(kindsOf(of('db'))).toBe('crash cut failover hold partition pause reset restart vanish')
  })

  it('restarts a backend that it has stopped', () => {
    const isStartOrStop = (step) => step.host === 'db' && ['crash', 'vanish', 'restart'].includes(step.do)
    expect(kindsOf(scenarios.flatMap((scenario) => scenario.steps.findLast(isStartOrStop) ?? []))).toBe('restart')
  })

  it.each(['join', 'leave'])('follows a %s with calls and every kind of fault', (event) => {
    const following = stepsOf(generate({ runs: 200 })).filter(({ upon }) => upon?.event === event)
    expect(kindsOf(following)).toBe('call crash cut heal hold leave partition pause reset restart vanish')
  })

  it('has outages of minutes, and allows as long for the recovery', () => {
    const long = scenarios.filter((one) => one.calmMs !== undefined && !one.steps.some((step) => step.failover))
    expect(long).toHaveLength(11)
    expect(Math.max(...long.map(({ calmMs }) => calmMs))).toBeGreaterThan(180_000)
    for (const scenario of long) {
      const [first, last] = scenario.steps.filter(
        (step) => !['call', 'leap', 'disconnect'].includes(step.do) && !(step.host === 'db' && step.do !== 'pause'),
      )
      expect(first.forMs ?? last.atMs - first.atMs).toBe(scenario.calmMs)
    }
  })

  it.each([
    { members: 1, backends: {} },
    { members: 2, seed: -50 },
    { clients: 2, profiles: ['wan', 'local', 'fast'] },
    { moments: ['sync'], faults: ['harsh', 'add', 'loss'] },
  ])('leaves a seed running with %j', (options) => {
    expect(generate(options).filter((scenario) => !seedRunsInTheEnd(scenario))).toEqual([])
  })

  it.each([0, 9001])('begins no fault after a lengthAtMostMs of %i', (lengthAtMostMs) => {
    const all = stepsOf(generate({ lengthAtMostMs, backends: { cache: application.backends.cache } }))
    expect(all.filter((step) => step.atMs > lengthAtMostMs && !['call', 'heal', 'restart'].includes(step.do))).toEqual(
      [],
    )
  })

  it.each([true, false])('reaches a swarm (isProperty: %s)', (isProperty) => {
    const worlds = { generator: 'targeted', kinds: expandSets(['harsh']), members: [3, 3], isProperty }
    const drawn = Array.from({ length: 8 }, (_, seed) => worldOf(worlds, { seed }))
    expect(stepsOf(drawn).some(({ upon }) => upon !== undefined)).toBe(true)
    expect(kindsOf(stepsOf(drawn))).toContain('reset')
  })
})

it('A harsh kind that is listed alone is in every scenario', () => {
  for (const { steps } of generate({ faults: ['reset'], backends: {} })) expect(kindsOf(steps)).toBe('call reset')
  for (const { calmMs } of generate({ faults: ['long-outage'] })) expect(calmMs).toBeGreaterThan(60_000)
})

it('A replay counts the harsh kinds only if they are requested', async () => {
  const replay = { seed: 1, members: 2, steps: [{ atMs: 700, do: 'disconnect', host: 'm1', forMs: 93_000 }] }
  expect((await checkProperty({ replay })).faults).not.toHaveProperty('long-outage')
  expect((await checkProperty({ replay, faults: 'harsh' })).faults).toHaveProperty('long-outage', 1)
})

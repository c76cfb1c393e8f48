/** What a property test says about its runs: coverage, warnings, names and mistakes in the setup. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { checkProperty, parseScenario, shrink } from '../../../sim/index.ts'
import { PROPERTY_FAULTS } from '../../../sim/scenario/constraints.ts'
import { resolveProperty } from '../../../sim/search/options.ts'
import { answersNode } from '../node/hosts.ts'
import { generateScenario, worldOf } from '../plans.ts'

answersNode()

const folder = mkdtempSync(join(tmpdir(), 'rollcall-outcomes-'))
afterAll(() => rmSync(folder, { recursive: true }))

let warnings
beforeEach(() => {
  warnings = []
  vi.spyOn(process, 'emitWarning').mockImplementation((text) => void warnings.push(text))
})
afterEach(() => vi.restoreAllMocks())

const check = (options) => checkProperty({ members: 2, runs: 2, reportDirectory: folder, ...options })
const replay = (steps, options = {}) => check({ replay: { seed: 1, members: 3, steps }, ...options })

let files = 0
function entryOf(source) {
  const entry = join(folder, `${files++}.mjs`)
  writeFileSync(entry, source)
  return entry
}

describe('Coverage', () => {
  const apart = (atMs, ...hosts) => ({ atMs, do: 'partition', groups: [hosts] })
  const hit = (atMs, what, more = {}) => ({ atMs, do: what, host: 'm1', ...more })
  it.each([
    [700, [apart(100, 'm0'), apart(400, 'm0', 'm1'), { atMs: 800, do: 'heal' }, hit(900, 'pause', { forMs: 650 })]],
    [300, [hit(100, 'pause', { forMs: 5000 }), hit(400, 'restart')]],
    [850, [hit(100, 'crash'), hit(200, 'pause', { forMs: 5000 }), hit(950, 'restart')]],
    [450, [hit(100, 'disconnect', { forMs: 450 })]],
    [470, [hit(0, 'disconnect', { forMs: 470, upon: { event: 'join', delayMs: 13, withinMs: 3000 } })]],
    [430, [hit(100, 'disconnect', { forMs: 430, reset: true })]],
    [0, [hit(100, 'crash')]],
  ])('has a longest outage of %i ms', async (longestOutageMs, steps) => {
    expect(await replay(steps)).toMatchObject({ longestOutageMs })
  })

  it.each([
    [1, 'resetAndDestroy'],
    [0, 'end'],
  ])('counts %i runs with a broken connection after %s(), and no refused one', async (runs, method) => {
    const service = () => {
      createServer((socket) => setTimeout(() => socket[method](), 50)).listen(80)
      for (const port of [80, 81]) connect(port, 'm0').on('error', () => {})
    }
    expect(await replay([], { service })).toMatchObject({ runsWithBrokenConnection: runs })
  })

  it('says what a backend was spared, and warns if that is a power loss', async () => {
    const entry = entryOf("import fs from 'node:fs'; fs.writeFileSync('/data/a', 'a'); setInterval(() => {}, 1e6)")
    const coverage = await check({ faults: ['vanish'], backends: { db: { entry, crashes: true }, cache: { entry } } })
    expect(coverage.spared).toEqual({
      db: expect.arrayContaining(['vanish']),
      cache: expect.arrayContaining(['vanish']),
    })
    expect(String(coverage)).toMatch(/backend db was spared: .*vanish/)
    expect(warnings).toEqual([expect.stringMatching(/backend db .* never lost power/)])
  })

  it('does not recommend a fault that was requested', async () => {
    expect(String(await check({ faults: 'thorough', runs: 1 }))).toMatch(/Not tried: [^(]+\(requested[^(]+$/)
  })
})

describe('Calls', () => {
  const calling = {
    service() {},
    faults: ['pause'],
    call: (_, ms) => new Promise((resolve) => ms === null || setTimeout(resolve, ms)),
  }

  it('that hang fail the run, and are counted', async () => {
    const { message, coverage } = await check({ ...calling, calls: [1, null], shrinkRuns: 0 }).catch((error) => error)
    expect(coverage.calls.unsettled).toBe(coverage.calls.made - coverage.calls.succeeded)
    expect(message).toMatch(/the call of m\d with null.* has not settled/)
  })

  it('that are only slow cause no warning', async () => {
    const { calls } = await check({ ...calling, calls: [300_000] })
    expect([calls, warnings]).toEqual([{ made: calls.made, succeeded: calls.made, unsettled: 0 }, []])
  })

  it('have the time at which they returned or failed', async () => {
    const steps = [
      ...['m0', 'm1'].map((host) => ({ atMs: 137, do: 'call', host, with: 250 })),
      { atMs: 211, do: 'crash', host: 'm1' },
    ]
    const times = (_, calls) => expect(calls.map(({ settledAtMs }) => settledAtMs)).toEqual([387, 211])
    await replay(steps, { ...calling, finally: { times } })
  })
})

describe('Named members', () => {
  const members = ['gateway', 'm3', 'm0']

  it('keep their names in a shrunk scenario and its replay', async () => {
    const options = {
      members,
      runs: 10,
      faults: ['crash'],
      invariants: { up: (sim) => sim.running.includes('gateway') },
    }
    const { counterexample } = await check(options).catch((error) => error)
    expect(counterexample.scenario).toMatchObject({ names: members, steps: [{ host: 'gateway' }] })
    await expect(check({ ...options, replay: counterexample.scenarioFile })).rejects.toMatchObject({
      counterexample: { traceHash: counterexample.traceHash },
    })
  })

  it('work with every fault, and in a swarm', () => {
    const property = resolveProperty({ members, faults: PROPERTY_FAULTS, namesakes: true })
    const worlds = { isProperty: true, service: 'service.js', members: [4, 4], constraints: { memberNames: members } }
    for (let seed = 1; seed <= 20; seed++) {
      expect(parseScenario(generateScenario(property, seed)).names).toEqual(members)
      for (const generator of ['targeted', 'random'])
        expect(parseScenario(worldOf({ ...worlds, generator }, { seed })).names).toEqual([...members, 'm4'])
    }
  })

  it('are removed by shrink() without renaming the others', async () => {
    const steps = [{ atMs: 0, do: 'restart', host: 'm3' }]
    const { scenario } = await shrink(
      { seed: 1, members: 3, names: members, steps },
      (one) => one.steps[0]?.do === 'restart',
    )
    expect(scenario).toMatchObject({ members: 1, names: ['m3'], steps })
  })

  it.each([[[]], [['a', 'a']], [['a', 1]]])('must not be %j', async (names) => {
    await expect(check({ members: names })).rejects.toMatchObject({ code: 'SIMULATION_OPTIONS' })
    expect(() => parseScenario({ seed: 1, members: 2, names, steps: [] })).toThrow('names')
  })
})

describe('A program that cannot load', () => {
  it.each([
    "import './missing.js'",
    'let = = 1',
    "throw new Error('PORT is not set')",
    "setTimeout(() => import('./missing.js'), 9)",
  ])('is no counterexample: %s', async (source) => {
    const entry = entryOf(source)
    for (const options of [{ program: () => ({ entry }) }, { backends: { db: { entry } } }])
      await expect(check(options)).rejects.toMatchObject({ code: 'SIMULATION_START', cause: expect.any(Error) })
  })

  it('is one if a fault is the cause', async () => {
    const entry = entryOf("import fs from 'node:fs'; fs.mkdirSync('/data/lock'); setInterval(() => {}, 1e6)")
    await expect(check({ program: () => ({ entry }), faults: ['restart'] })).rejects.toMatchObject({
      code: 'PROPERTY_FAILED',
    })
  })
})

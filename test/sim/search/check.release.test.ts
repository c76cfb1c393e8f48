import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { runInThisContext } from 'node:vm'
import { afterAll, describe, expect, it } from 'vitest'
import { checkProperty, describeScenario, parseScenario } from '../../../sim/index.ts'

const reportDirectory = mkdtempSync(join(tmpdir(), 'rollcall-property-'))
afterAll(() => rmSync(reportDirectory, { recursive: true }))

const small = { members: 2, faults: ['partition'], runs: 2, shrinkRuns: 0, reportDirectory }
const hasRemoved = (sim) => sim.cluster('m0').departed().length > 0
const broken = { invariants: { 'no removal': (sim) => !hasRemoved(sim) } }
const check = (options) => checkProperty({ ...small, ...options })
const failure = (options) =>
  check(options).then(
    () => assert.fail('the property passed'),
    (error) => error,
  )
const pasted = ({ message }) => runInThisContext(`({${/^ +replay: .*$/m.exec(message)[0]}})`)

describe('A passing property', () => {
  it('counts faults, removals, calls and conditions, including a state that is over by the end', async () => {
    const payloads = []
    const coverage = await check({
      service: () => ({}),
      calls: ['order'],
      call: async () => {
        payloads.push(payloads.length % 3 === 0 ? 'bad' : 'good')
        assert.equal(payloads.at(-1), 'good')
      },
      invariants: { up: (sim) => assert.equal(sim.running.length, 2) },
      sometimes: { removal: hasRemoved },
      finally: { healed: async (sim) => expect(hasRemoved(sim)).toBe(false) },
    })
    const calls = {
      made: payloads.length,
      succeeded: payloads.filter((payload) => payload === 'good').length,
      unsettled: 0,
    }
    expect(coverage).toEqual({
      runs: 2,
      faults: { partition: 2 },
      runsWithRemoval: 2,
      runsWithBrokenConnection: 0,
      longestOutageMs: expect.any(Number),
      calls,
      invariants: { up: 2 },
      sometimes: { removal: 2 },
      finally: { healed: 2 },
      untried: expect.arrayContaining(['cut', 'crash', 'vanish']),
      refused: [],
      spared: {},
    })
    expect(String(coverage)).toContain(
      `sometimes "removal": 2 runs\n  ${calls.made} calls, ${calls.succeeded} succeeded`,
    )
  })

  it('rejects if a sometimes condition never held, and says why', async () => {
    const error = await failure({
      sometimes: { removal: hasRemoved, never: () => false, typo: (sim) => sim.nope(), silent: () => {} },
    })
    expect(error.code).toBe('PROPERTY_NOT_COVERED')
    expect(error.coverage.sometimes).toEqual({ removal: 2, never: 0, typo: 0, silent: 0 })
    expect(error.message).toMatch(
      /"never" was never true in 2 runs\n.*"typo".*nope is not a function\n.*"silent".*returned undefined/,
    )
  })
})

describe('A failing property', () => {
  it.each([false, true])('reports the smallest failing run, which replays (encrypted: %s)', async (sealed) => {
    const options = { ...broken, sealed, faults: ['partition', 'clock-jump'], shrinkRuns: 12 }
    const error = await failure(options)
    const {
      scenario,
      scenarioFile,
      reportFile,
      traceHash,
      failure: { atMs },
    } = error.counterexample
    expect(error.code).toBe('PROPERTY_FAILED')
    expect(scenario.steps).toHaveLength(2)
    expect(scenario.sealed ?? false).toBe(sealed)
    for (const line of [...describeScenario(scenario).split('\n'), 'no removal', reportFile])
      expect(error.message).toContain(line)
    expect(parseScenario(readFileSync(scenarioFile))).toEqual(scenario)
    expect(readFileSync(reportFile, 'utf8')).toContain(`Failed at ${(atMs / 1000).toFixed(1)} s.`)
    for (const replay of [pasted(error).replay, scenarioFile, pathToFileURL(scenarioFile)]) {
      expect((await failure({ ...options, replay })).counterexample.traceHash).toBe(traceHash)
    }
    expect(await check({ ...pasted(error), sometimes: { never: () => false } })).toMatchObject({
      runs: 1,
      faults: { partition: 1 },
    })
  })

  it('shrinks for at most shrinkRuns runs, besides the two that check for repeatability', async () => {
    let runs = 0
    const error = await failure({ ...broken, shrinkRuns: 3, onSimulation: () => runs++ })
    expect(runs).toBeLessThanOrEqual(1 + 3 + 2)
    expect(error.message).toContain('shrunk in 3 runs (raise shrinkRuns')
  })

  it('keeps the size and profile that were asked for', async () => {
    const error = await failure({ members: 4, profiles: ['local'], shrinkRuns: 20, invariants: { never: () => false } })
    expect(error.counterexample.scenario).toMatchObject({ members: 4, settings: { profile: 'local' }, steps: [] })
  })

  it('leaves a fault after the start of the cluster, and saves the original scenario', async () => {
    const options = { ...broken, members: 3, faults: ['crash'], shrinkRuns: 60 }
    const { counterexample, message } = await failure(options)
    const original = parseScenario(readFileSync(counterexample.originalScenarioFile))
    const firstMs = original.steps.find((step) => step.do === 'crash').atMs
    expect(firstMs).toBeGreaterThan(100)
    expect(counterexample.scenario.steps[0].atMs).toBeGreaterThanOrEqual(Math.min(firstMs, 5000))
    expect(message).toContain(counterexample.originalScenarioFile)
    const replayed = await failure({ ...options, replay: original })
    expect(replayed.counterexample).toMatchObject({ scenario: original, originalScenarioFile: undefined })
  })

  it('does not shrink an async assertion into another error, and has it as the cause', async () => {
    const first = async (sim, calls) => {
      await sim.run(10)
      assert.equal(calls[0].answer, 2)
    }
    const error = await failure({
      faults: [],
      service: () => ({}),
      call: () => 1,
      calls: [null],
      shrinkRuns: 10,
      finally: { first },
    })
    expect(error.cause).toMatchObject({ actual: 1, expected: 2 })
    expect(error.message).toMatch(/1 !== 2\s+The scenario/)
    expect(error.counterexample.scenario.steps).toMatchObject([{ do: 'call' }])
  })

  it('says how to skip a host whose service is not there', async () => {
    const error = await failure({
      faults: ['crash'],
      service: () => ({ ok: true }),
      invariants: { ok: (sim) => sim.hosts.every((name) => sim.service(name).ok) },
    })
    expect(error.message).toContain('sim.services.has(name)')
  })

  it('still fails, and replays, if its files cannot be written', async () => {
    const file = join(reportDirectory, 'not-a-folder')
    writeFileSync(file, '')
    const error = await failure({ ...broken, reportDirectory: file })
    expect(error.message).toMatch(/no removal[^]*could not be written.*not-a-folder/)
    expect(error.counterexample.reportFile).toBeUndefined()
    expect((await failure({ ...broken, ...pasted(error) })).counterexample.traceHash).toBe(
      error.counterexample.traceHash,
    )
  })

  it('does not share files with a concurrent test of the same seed', async () => {
    const names = ['apples', 'pears']
    const errors = await Promise.all(
      names.map((name) => failure({ service: () => ({}), finally: { [name]: () => false } })),
    )
    for (const [index, { code, counterexample }] of errors.entries()) {
      expect(code).toBe('PROPERTY_FAILED')
      expect(readFileSync(counterexample.reportFile, 'utf8')).toContain(names[index])
    }
  })

  it('says if the failure does not repeat, and reports the run that failed', async () => {
    let runs = 0
    const error = await failure({ finally: { 'not first': () => runs++ > 0 } })
    expect(error).toMatchObject({ code: 'PROPERTY_FLAKY', message: expect.stringContaining('a second run passed') })
    expect(readFileSync(error.counterexample.reportFile, 'utf8')).toContain('not first')
  })

  it('says where two failing runs diverge', async () => {
    let starts = 0
    const error = await failure({ ...broken, service: (host) => host.log(`start ${starts++}`) })
    expect(error).toMatchObject({
      code: 'PROPERTY_FLAKY',
      message: expect.stringMatching(/differ first in line[^]*start \d/),
    })
  })
})

it.each([
  [{ sometime: {} }, 'did you mean sometimes?'],
  [{ always: {} }, 'did you mean invariants?'],
  [{ faults: ['partitions'] }, 'did you mean "partition"?'],
  [{ faults: 'partition' }, 'faults must be an array'],
  [{ runs: 0 }, 'runs must be'],
  [{ members: 1 }, 'at least 2 members'],
  [{ membersAtMost: 4 }, 'cannot be combined'],
  [{ members: undefined, membersAtLeast: 5, membersAtMost: 4 }, 'must not exceed'],
  [{ call: () => {} }, 'call needs calls'],
  [{ calls: [1] }, 'calls needs call'],
  [{ finally: () => true }, 'finally must be an object'],
  [{ replay: join(reportDirectory, 'missing.json') }, 'readable scenario file'],
  [{ invariants: { later: async () => assert.fail() } }, 'invariants.later returned a promise'],
  [{ sometimes: { later: async () => true } }, 'sometimes.later returned a promise'],
])('refuses bad options (%#)', async (options, text) => {
  expect(await failure(options)).toMatchObject({ code: 'SIMULATION_OPTIONS', message: expect.stringContaining(text) })
})

/** Tests that pass without having tested what they seem to. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { checkProperty, play, Simulation } from '../../../sim/index.ts'
import { answersNode } from '../node/hosts.ts'
import { entryFiles } from '../node/process/programs.ts'

answersNode()
const save = entryFiles()
const reportDirectory = mkdtempSync(join(tmpdir(), 'rollcall-untested-'))
afterAll(() => rmSync(reportDirectory, { recursive: true }))

let warnings
beforeEach(() => {
  warnings = []
  vi.spyOn(process, 'emitWarning').mockImplementation((message) => warnings.push(message))
})
afterEach(() => vi.restoreAllMocks())

const search = (options) =>
  checkProperty({ members: 2, runs: 1, shrinkRuns: 0, faults: ['partition'], reportDirectory, ...options })
const scenarioOf = (...steps) => ({ seed: 1, members: 2, steps })
const expectWarning = (text) => expect(warnings).toEqual([expect.stringContaining(text)])

describe('A program that does nothing', () => {
  const GIVES_UP = "console.error(new Error('URL is not set'))"
  const EXITED = 'm0 exited with code 0 (stderr: Error: URL is not set)'
  const running = (code) => {
    const entry = save(code)
    return { program: () => ({ entry }) }
  }

  it.each([
    [GIVES_UP, EXITED],
    ["console.log('no config')", 'm0 exited with code 0 (stdout: no config)'],
    ['setInterval(() => {}, 60_000)', 'm0 sent no packet'],
  ])('gets a warning: %s', async (code, text) => {
    await search(running(code))
    expectWarning(`nothing that a fault could disturb: ${text}`)
  })

  it.each([
    [0, 1],
    [20_000, 0],
  ])('but joins and fails after %i ms gets %i warnings', async (ms, count) => {
    await search(
      running(`import { Cluster } from 'rollcall'
        const cluster = new Cluster({ seeds: 'm0' })
        await cluster.start()
        setTimeout(() => { ${GIVES_UP}; cluster.leave() }, ${ms})`),
    )
    expect(warnings.filter((text) => text.includes(EXITED))).toHaveLength(count)
  })

  it('gets it beside a backend that works', async () => {
    const entry = save("import fs from 'node:fs'; fs.writeFileSync('/data/log', 'a'); setInterval(() => {}, 60_000)")
    await search({ ...running(GIVES_UP), backends: { db: { entry } } })
    expectWarning(EXITED)
  })

  it('is not blamed for an exit that it was asked for', async () => {
    const replay = { ...scenarioOf({ atMs: 100, do: 'leave', host: 'm1' }), calmMs: 1 }
    await search({ ...running("setInterval(() => {}, 60_000); process.on('SIGTERM', () => process.exit())"), replay })
    expectWarning('m0 sent no packet')
  })

  it('may be missing altogether', async () => {
    await search({ program() {} })
    expectWarning('program returned undefined for every host')
  })

  it('explains why no call succeeded', async () => {
    await expect(search({ ...running(GIVES_UP), calls: ['get'], call() {} })).rejects.toThrow(
      `${EXITED}\nCheck the program's`,
    )
  })

  it('gets no warning once it answers calls', async () => {
    await search({ ...running('setInterval(() => {}, 60_000)'), calls: ['get'], call() {} })
    expect(warnings).toEqual([])
  })
})

it('warns of a payload whose calls all fail, with their error', async () => {
  await search({
    service: () => ({ read() {} }),
    calls: ['read', 'put'],
    clients: 1,
    call: (store, name) => store[name](),
  })
  expectWarning('calls with "put" succeeded; one failed with: store[name] is not a function')
})

it.each([
  ['finally', () => Promise.resolve([true, false])],
  ['invariants', () => [[true], [false]]],
  ['sometimes', () => [false]],
])('warns once of an array with false from %s', async (option, all) => {
  await search({ runs: 2, [option]: { all, harmless: () => [true, 0] } })
  expectWarning('The condition "all" returned an array that contains false')
})

describe('A service that changes its payload', () => {
  const CHANGE = 'payload was changed: {} became {"id":1}'
  const changing = (call) => ({ service: () => ({}), calls: [{}], call })

  it('gets one warning, and the very object that the test wrote', async () => {
    const options = changing((_, payload) => (payload.id = 1))
    const same = (_, calls) => calls.every((call) => call.with === options.calls[0])
    await search({ ...options, runs: 2, finally: { same } })
    expectWarning(CHANGE)
  })

  it('gets it from play, also for a change after the call', async () => {
    const call = (_, payload) => void setTimeout(() => (payload.id = 1), 100)
    await play(scenarioOf({ atMs: 100, do: 'call', host: 'm0', with: {} }), { service: () => ({}), call })
    expectWarning(CHANGE)
  })

  it('is named in a failure, although the run that confirms it changes nothing more', async () => {
    const options = { ...changing((_, payload) => (payload.id ??= 1)), seed: 2, finally: { never: () => false } }
    await expect(search(options)).rejects.toThrow(CHANGE)
  })

  it('gets it if the payload is no longer JSON', async () => {
    await expect(search({ ...changing((_, payload) => void (payload.self = payload)), runs: 2 })).rejects.toThrow(
      'nested',
    )
    expectWarning('payload was changed')
  })
})

it.each([() => Promise.resolve({}), () => Promise.reject(new Error('no file'))])(
  'refuses async options',
  async (options) => {
    const refusal = { code: 'SIMULATION_OPTIONS', message: expect.stringContaining('options returned a promise') }
    expect(() => new Simulation({ seed: 1, options })).toThrow(expect.objectContaining(refusal))
    await expect(search({ options })).rejects.toMatchObject(refusal)
  },
)

describe('An unplanned stop', () => {
  const stop = { atMs: 3000, do: 'leave', host: 'm1', graceMs: 5000 }

  it('runs the handler, which a restart interrupts', async () => {
    const seen = []
    const service = () =>
      void process.once('SIGTERM', () => {
        seen.push('begun')
        setTimeout(() => seen.push('done'), 2000)
      })
    await search({
      service,
      replay: { ...scenarioOf(stop, { atMs: 4000, do: 'restart', host: 'm1' }), unplannedStops: true },
    })
    expect(seen).toEqual(['begun'])
  })

  it('is neither judged nor counted as a deployment, unlike the stop of a saved scenario', async () => {
    const options = { faults: ['deploy'], rollout: {}, service: () => void process.once('SIGTERM', () => {}) }
    const { faults } = await search({ ...options, replay: { ...scenarioOf(stop), unplannedStops: true } })
    expect([faults.leave, faults.deploy, warnings]).toEqual([1, undefined, []])
    await expect(search({ ...options, replay: scenarioOf(stop) })).rejects.toThrow('m1 was killed')
  })
})

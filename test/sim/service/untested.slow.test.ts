/** Tests that pass without having tested what they seem to. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { checkProperty, play, Simulation } from '../../../sim/index.ts'
import { forgetWarnings } from '../../../sim/kernel/warnings.ts'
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
const notCovered = (text) => ({ code: 'PROPERTY_NOT_COVERED', message: expect.stringContaining(text) })
const expectWarning = (text) => expect(warnings).toEqual([expect.stringContaining(text)])

describe('A program that does nothing', () => {
  const GIVES_UP = "console.error(new Error('URL is not set'))"
  const EXITED = 'm0 exited with code 0 (stderr: Error: URL is not set)'
  const running = (code) => {
    const entry = save(code)
    return { program: () => ({ entry, mayExit: true }) }
  }

  it.each([
    [GIVES_UP, EXITED],
    ["console.log('no config')", 'm0 exited with code 0 (stdout: no config)'],
    ['setInterval(() => {}, 60_000)', 'm0 sent no packet'],
  ])('gets a warning: %s', async (code, text) => {
    await search(running(code))
    expectWarning(`nothing that a fault could disturb: ${text}`)
  })

  it('fails unless it may exit', async () => {
    const entry = save(GIVES_UP)
    await expect(search({ program: () => ({ entry }) })).rejects.toThrow(
      /m0 exited with code 0 without being told to stop\n.*URL is not set[^]*mayExit: true/,
    )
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

  it('must not be missing altogether', async () => {
    await expect(search({ program() {} })).rejects.toMatchObject(
      notCovered('program returned undefined for every host'),
    )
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

describe('A payload', () => {
  const store = { service: () => ({ read() {} }), calls: ['read', 'put'], call: (service, name) => service[name]() }
  const calls = Array.from({ length: 60 }, (_, index) => ({
    atMs: 20_000 + index,
    do: 'call',
    host: 'm0',
    with: store.calls[index % 2],
  }))
  const partitioned = scenarioOf({ atMs: 3000, do: 'partition', groups: [['m0']] }, ...calls)

  it('must succeed at least once', async () => {
    await expect(search({ ...store, clients: 1 })).rejects.toMatchObject(
      notCovered('calls with "put" succeeded; one failed with: service[name] is not a function'),
    )
  })

  it('may be refused by all hosts but one', async () => {
    const service = ({ name }) => ({ read() {}, ...(name === 'm4' && { put() {} }) })
    for (const seed of [1, 2, 3]) await search({ ...store, service, members: 5, seed })
    expect(warnings).toEqual([])
  })

  it('may be refused throughout one scenario, if its fault is the reason', async () => {
    const service = ({ cluster }) => ({ read() {}, put: () => expect(cluster.size).toBe(2) })
    expect(await search({ ...store, service, replay: partitioned })).toMatchObject({ calls: { succeeded: 30 } })
    await expect(search({ ...store, replay: partitioned })).rejects.toMatchObject(notCovered('None of 30 calls'))
  })
})

describe('One given scenario', () => {
  const replay = scenarioOf({ atMs: 100, do: 'call', host: 'm0', with: 'buy' })
  const service = () => ({})

  it('needs the option call for a service', async () => {
    await expect(search({ service, replay })).rejects.toMatchObject(notCovered('Add the option call'))
    await expect(play(replay, { service })).rejects.toThrow('Add the option call')
    expect((await play(replay)).outcome).toEqual({ ok: true })
  })

  it('only warns if no call succeeds', async () => {
    const options = { service, call: (shop) => shop.buy() }
    await search({ ...options, replay })
    forgetWarnings()
    expect((await play(replay, options)).outcome).toEqual({ ok: true })
    expect(warnings).toEqual(Array(2).fill(expect.stringContaining('shop.buy is not a function')))
  })
})

it('A search needs one of its faults to occur', async () => {
  await expect(search({ faults: ['full-disk'] })).rejects.toMatchObject(notCovered('(full-disk) occurred in 1 run'))
  expect((await search({ faults: ['full-disk', 'partition'], runs: 2 })).faults['full-disk']).toBe(0)
})

it('A second argument is not ignored', async () => {
  await expect(checkProperty({}, { runs: 1000 })).rejects.toThrow('move those options into the first')
})

describe('A condition that returns an array', () => {
  it.each([
    ['finally', () => Promise.resolve([true, false])],
    ['invariants', () => [[true], [false]]],
  ])('fails in %s if that contains false', async (option, all) => {
    await expect(search({ [option]: { harmless: () => [true, 0, undefined], all } })).rejects.toThrow(
      'all: it returned an array that contains false',
    )
  })

  it.each([[[]], [[false, [0]]]])('has not sometimes held with %j', async (result) => {
    const sometimes = { some: () => [false, [1]], none: () => result }
    await expect(search({ sometimes })).rejects.toThrow(/^The sometimes condition "none" was never true/)
  })
})

describe.each([undefined, new AbortController().signal])('A promise in a condition, with the signal %s,', (signal) => {
  const service = () => ({ isUp: async () => true })
  const direct = (sim) => [...sim.services.values()].every((one) => one.isUp())
  const called = (sim, host) => sim.call(host, (one) => one.isUp())
  function inLoop(sim) {
    for (const one of sim.services.values()) if (!one.isUp()) return false
    return true
  }

  it.each([
    ['invariants', direct],
    ['sometimes', (sim) => sim.services.size > 0 && direct(sim)],
    ['finally', direct],
    ['invariants', inLoop],
    ['finally', inLoop],
    ['finally', async (sim) => (await sim.run(13), direct(sim))],
    ['finally', (sim) => sim.running.every((host) => called(sim, host))],
    ['finally', (sim) => sim.running.every(async (host) => await called(sim, host))],
    ['finally', (sim) => sim.running.map((host) => called(sim, host))],
  ])('is not taken for true in %s (%#)', async (option, test) => {
    await expect(search({ signal, service, [option]: { test } })).rejects.toThrow('did not await a promise')
  })

  it('gets a remedy if it was only started', async () => {
    const test = (sim) => (void sim.service('m0').isUp(), true)
    await expect(search({ signal, service, finally: { test } })).rejects.toThrow(
      /so its result may be wrong\..* To only start a call, do so outside the condition/,
    )
  })

  it('may be stored in a service, or filtered from gaps', async () => {
    const saving = () => ({ ...service(), state: { saving: new Promise(() => {}) } })
    const stored = (sim) => [...sim.services.values()].every((one) => one.state.saving)
    const calls = (sim) => sim.hosts.map((host) => host !== 'm1' && called(sim, host)).filter(Boolean)
    const awaited = async (sim) => (await Promise.all(calls(sim))).every(Boolean)
    const options = { signal, service: saving, invariants: { stored }, finally: { stored, awaited } }
    expect(await search(options)).toMatchObject({ runs: 1 })
  })

  it('may be awaited or returned', async () => {
    const tests = [
      (sim) => sim.service('m0').isUp(),
      (sim) => sim.service('m0').isUp().then(Boolean),
      async (sim) => await sim.service('m0').isUp(),
      (sim) => sim.settle(sim.service('m0').isUp()),
      (sim) => called(sim, 'm0'),
      async (sim) => (await Promise.all(sim.running.map((host) => called(sim, host)))).every(Boolean),
    ]
    const invariants = { starts: (sim) => void sim.services.get('m0')?.isUp() }
    expect(await search({ signal, service, invariants, finally: Object.fromEntries(tests.entries()) })).toMatchObject({
      runs: 1,
    })
  })
})

it.each(['always', 'runUntil'])('%s() takes no promise for true', async (method) => {
  await using sim = new Simulation({ seed: 1, service: () => ({ isUp: async () => false }) })
  await sim.run(13)
  const test = () => sim.hosts.every((host) => sim.service(host).isUp())
  if (method === 'always') sim.always('up', test)
  await expect(method === 'always' ? sim.run(13) : sim.runUntil(test)).rejects.toThrow('did not await a promise')
})

describe('A service that changes its payload', () => {
  const mistake = { code: 'SIMULATION_STATE', message: expect.stringContaining('{} became {"id":1}') }
  const changing = (call) => ({ service: () => ({}), calls: [{}], call })

  it('gets the very object that the test wrote, unless it is given a copy', async () => {
    const options = changing((_, payload) => (structuredClone(payload).id = 1))
    const same = (_, calls) => calls.every((call) => call.with === options.calls[0])
    expect(await search({ ...options, runs: 2, finally: { same } })).toMatchObject({ runs: 2 })
  })

  it.each([true, false])('is a mistake in the test, if its final condition returns %s', async (holds) => {
    const options = { ...changing((_, payload) => (payload.id ??= 1)), seed: 2, finally: { test: () => holds } }
    await expect(search(options)).rejects.toMatchObject(mistake)
  })

  it('is one in play, also for a change after the call', async () => {
    const call = (_, payload) => void setTimeout(() => (payload.id = 1), 100)
    const scenario = scenarioOf({ atMs: 100, do: 'call', host: 'm0', with: {} })
    await expect(play(scenario, { service: () => ({}), call })).rejects.toMatchObject(mistake)
  })

  it('is one if the payload is no longer JSON', async () => {
    await expect(search({ ...changing((_, payload) => void (payload.self = payload)), runs: 2 })).rejects.toThrow(
      'payload was changed',
    )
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

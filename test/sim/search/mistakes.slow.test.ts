/** What a search says about mistakes in the test, and which hints a failure gets. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { inspect } from 'node:util'
import { afterAll, describe, expect, it } from 'vitest'
import { checkProperty, SimulationError } from '../../../sim/index.ts'
import { answersNode } from '../node/hosts.ts'

const folder = mkdtempSync(join(tmpdir(), 'rollcall-mistakes-'))
afterAll(() => rmSync(folder, { recursive: true }))

const check = (options) =>
  checkProperty({ members: 2, faults: ['partition'], runs: 2, reportDirectory: folder, ...options })
const failure = (options) =>
  check(options).then(
    () => expect.unreachable(),
    (error) => error,
  )
const service = () => ({})

let files = 0
function programOf(source) {
  const entry = join(folder, `${files++}.mjs`)
  writeFileSync(entry, `${source}\nsetInterval(() => {}, 1e6)`)
  return () => ({ entry })
}

describe('A mistake in the test', () => {
  let current
  it.each([
    ['OUTSIDE', /m0 used real random numbers.*rollcall\/sim\/node/, { service: ({ log }) => log(Math.random()) }],
    ['OUTSIDE', /m0 used a real clock/, { service: () => Date.now() }],
    [
      'OUTSIDE',
      /real random/,
      { service: () => ({ random: () => Math.random() }), finally: { odd: (sim) => sim.service('m0').random() > 1 } },
    ],
    ['HOST', /no host named "m9"[^]*condition "typo"/, { invariants: { typo: (sim) => sim.cluster('m9') } }],
    ['HOST', /no host named "m9"/, { onSimulation: (sim) => sim.at(5, () => sim.crash('m9')) }],
    ['OPTIONS', /forMs/, { invariants: { back: (sim) => sim.pause('m0', -1) } }],
    ['OPTIONS', /forMs/, { service, calls: [1], call: () => current.pause('m0', -1) }],
    ['STATE', /under way/, { finally: { both: (sim) => Promise.all([sim.run(1), sim.run(2)]) } }],
    ['STATE', /no service or program/, { invariants: { none: (sim) => sim.service('m0') } }],
  ])('stops the search with SIMULATION_%s: %s', async (code, text, options) => {
    let runs = 0
    const onSimulation = (sim) => {
      runs++
      current = sim
      options.onSimulation?.(sim)
    }
    const error = await failure({ ...options, onSimulation })
    expect(error).toBeInstanceOf(SimulationError)
    expect(error).toMatchObject({ code: `SIMULATION_${code}`, message: expect.stringMatching(text) })
    expect(error.message).not.toMatch(/The scenario|The last events|outlives a run|services\.has/)
    // A bad argument is tried once more without faults.
    expect(runs).toBeLessThanOrEqual(options.calls === undefined ? 1 : 2)
  })

  it('is a host that no final condition could find', async () => {
    const error = await failure({ service, finally: { typo: (sim) => sim.call('m9', () => true) } })
    expect(error.code).toBe('SIMULATION_HOST')
  })

  it.each([
    ['host', (sim, { leader }) => sim.call(leader, () => true)],
    ['duration', (sim, { delayMs }) => sim.run(delayMs)],
  ])('is not a bad %s that a bug of the service supplies', async (_, use) => {
    const forgetful = ({ cluster }) => {
      const state = { leader: 'm0', delayMs: 1 }
      cluster.on('leave', () => Object.assign(state, { leader: 'nobody', delayMs: NaN }))
      return state
    }
    const error = await failure({
      service: forgetful,
      shrinkRuns: 2,
      finally: { uses: (sim) => use(sim, sim.service('m1')) },
    })
    expect(error).toMatchObject({ code: 'PROPERTY_FAILED', message: expect.stringContaining('replay:') })
  })

  it('is not a bad host that the service supplies after a disconnect', async () => {
    const forgetful = ({ cluster }) => {
      const state = { leader: 'm0' }
      cluster.on('leave', () => Object.assign(state, { leader: 'nobody' }))
      return state
    }
    const error = await failure({
      service: forgetful,
      replay: { seed: 1, members: 2, warm: true, steps: [{ atMs: 137, do: 'disconnect', host: 'm1', forMs: 20_300 }] },
      invariants: { leads: (sim) => sim.process(sim.services.get('m0')?.leader ?? 'm0').running },
    })
    expect(error.code).toBe('PROPERTY_FAILED')
  })

  it('keeps the search from passing, although other calls succeed', async () => {
    const call = (_, forMs) => current.slowDisk('m0', forMs, 5)
    expect(await failure({ service, calls: [1, -1], call, onSimulation: (sim) => void (current = sim) })).toMatchObject(
      {
        code: 'PROPERTY_NOT_COVERED',
        message: expect.stringMatching(/^Some calls misused the simulator.*forMs/),
      },
    )
  })

  it('is not a call that fails for lack of a host', async () => {
    const call = (_, host) => current.cluster(host).state
    const onSimulation = (sim) => void (current = sim)
    const replay = {
      seed: 1,
      members: 2,
      steps: ['m0', 'm4'].map((name) => ({ atMs: 137, do: 'call', host: 'm0', with: name })),
    }
    expect((await check({ service, replay, call, onSimulation })).calls).toMatchObject({ made: 2, succeeded: 1 })
  })
})

describe('With Node simulated', () => {
  answersNode()

  it('a bad host that a program supplies after a SIGTERM is no mistake of the test', async () => {
    const error = await failure({
      program: programOf("process.on('SIGTERM', () => process.stdout.write('nobody'))"),
      replay: { seed: 1, members: 2, steps: [{ atMs: 137, do: 'leave', host: 'm1' }] },
      invariants: { named: (sim) => sim.process(sim.process('m1').stdout || 'm0').running },
    })
    expect(error.code).toBe('PROPERTY_FAILED')
  })

  it('an unsupported API stops the search, and the message leads to its caller', async () => {
    const error = await failure({ service: () => spawnSync(process.execPath, ['--version']) })
    expect(error.code).toBe('SIMULATION_OUTSIDE')
    expect(error.message).toMatch(/^m0 used a real process.*\n.*run 1 \(seed 1\).*\n.*mistakes\.slow\.test/)
  })

  it.each([
    [true, (sim) => sim.service('m1')],
    [false, (sim) => sim.call('m0', () => new Promise(() => sim.crash('m0')))],
  ])('the hint about hosts that are down is shown: %s', async (isShown, use) => {
    const replay = { seed: 1, members: 2, steps: [{ atMs: 100, do: 'crash', host: 'm1' }] }
    const { code, message } = await failure({ service, replay, finally: { use } })
    expect([code, message.includes('sim.services.has(name)')]).toEqual(['PROPERTY_FAILED', isShown])
  })

  it.each([
    [true, []],
    [false, [{ atMs: 100, do: 'crash', host: 'm1' }]],
  ])('the hint about a missing server is shown: %s', async (isShown, steps) => {
    const client = () => {
      createServer().listen(80)
      setTimeout(() => connect(isShown ? 81 : 80, 'm1').on('error', () => {}), 500)
    }
    const { message } = await failure({
      service: client,
      replay: { seed: 1, members: 2, steps },
      finally: { never: () => false },
    })
    expect(message.includes('add it to backends')).toBe(isShown)
  })

  it.each([
    ['a wait that times out', { finally: { waits: (sim) => sim.runUntil(() => false, { withinMs: 10 }) } }],
    ['a program that exits', { program: programOf('process.exit(3)') }],
  ])('the log of the run is printed once for %s', async (_, options) => {
    const error = await failure({ ...options, shrinkRuns: 0 })
    expect(inspect(error).match(/Seed 1, at /g)).toHaveLength(1)
  })

  describe('a failure of programs', () => {
    const program = programOf('export const id = Date.now()')
    const isUnique = (sim) => new Set([...sim.services.values()].map(({ id }) => id)).size === sim.services.size

    it('says if it needs them to start in the same millisecond', async () => {
      const { message } = await failure({ program, members: 3, runs: 60, invariants: { isUnique } })
      expect(message).toContain('needs programs to start in the same millisecond')
    })

    it('does not say so otherwise, and has no start times that it does not need', async () => {
      const { message, counterexample } = await failure({ program, finally: { never: () => false } })
      expect(message).not.toContain('same millisecond')
      expect(counterexample.scenario.startMs).toBeUndefined()
    })

    it('is not shrunk into one that needs them to', async () => {
      const upOrStarting = (sim) => isUnique(sim) && (sim.now < 2500 || sim.running.length === 2)
      const { message, counterexample } = await failure({ program, faults: ['crash'], invariants: { upOrStarting } })
      expect(
        counterexample.scenario.steps.map((step) => step.do),
        message,
      ).toContain('crash')
    })
  })
})

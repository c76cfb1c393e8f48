/** A time limit never passes a failure that came before the faults ended. The tests move the search's real clock themselves. */
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { checkProperty, play } from '../../../sim/index.ts'
import { realClock } from '../../../sim/play/progress.ts'
import { examine } from '../../../sim/search/examine.ts'
import { answersNode } from '../node/hosts.ts'
import { temporaryProject } from '../node/projects.ts'

answersNode()
const project = temporaryProject()
const timeLimitMs = 5000

let nowMs
beforeEach(() => {
  nowMs = 0
  vi.spyOn(realClock, 'now').mockImplementation(() => nowMs)
})
afterEach(() => void vi.restoreAllMocks())

const entry = project.save(
  'app.cjs',
  `setInterval(() => {}, 60_000)
  exports.reject = () => void Promise.reject(new Error('boom'))
  exports.exit = () => void setImmediate(() => process.exit(1))
  exports.state = { isCorrupt: false }
  exports.corrupt = () => void (exports.state.isCorrupt = true)`,
)
const FAILURES = { reject: 'boom', exit: 'exited with code 1', corrupt: 'not always: intact' }
const options = {
  program: () => ({ entry }),
  invariants: { intact: (sim) => [...sim.services.values()].every(({ state }) => !state.isCorrupt) },
  call: (app, how) => app[how](),
}

/** The first seed passes, and the second fails in the way that `how` names. `useUpTime` decides when the limit is reached. */
function search(how, useUpTime, more = {}) {
  let runs = 0
  return checkProperty({
    program: options.program,
    invariants: options.invariants,
    members: 2,
    runs: 3,
    faults: ['long-outage'],
    timeLimitMs,
    reportDirectory: join(project.folder, 'reports'),
    onSimulation(sim) {
      if (sim.seed !== 2) return
      sim.at(137, () => void sim.call('m0', (app) => app[how]()).catch(() => {}))
      useUpTime(sim, ++runs)
    },
    ...more,
  })
}

describe.each(Object.entries(FAILURES))('A failure by %s during a long outage', (how, message) => {
  it('fails the search if the limit is reached when its run is repeated', async () => {
    const failure = { code: 'PROPERTY_FAILED', message: expect.stringContaining(message) }
    await expect(search(how, (_, run) => run > 1 && (nowMs = timeLimitMs))).rejects.toMatchObject(failure)
  })

  it('is played once, and keeps the fault-free phase for its replay', async () => {
    const steps = [
      { atMs: 1013, do: 'pause', host: 'm1', forMs: 40_003 },
      { atMs: 2137, do: 'call', host: 'm0', with: how },
    ]
    const onSimulation = vi.fn()
    const run = await examine({ seed: 1, members: 2, steps, calmMs: 70_001 }, { ...options, onSimulation })
    expect(onSimulation).toHaveBeenCalledOnce()
    expect([run.scenario.calmMs, run.sim.history.scenario.calmMs]).toEqual([70_001, 70_001])
    expect(run.report.outcome.message).toContain(message)
    expect((await play(run.scenario, options)).traceHash).toBe(run.report.traceHash)
  })
})

describe('A limit that is reached after an exit, before the run has noticed it', () => {
  const soonAfter = (then) => (sim) => sim.at(139, then)

  it('fails the run at once', async () => {
    const useUpTime = soonAfter(() => void (nowMs = timeLimitMs))
    const { counterexample } = await search('exit', useUpTime).catch((error) => error)
    expect(counterexample.failure).toMatchObject({ message: expect.stringContaining(FAILURES.exit), atMs: 139 })
  })

  it('ends the run at once if it is an abort', async () => {
    const controller = new AbortController()
    const abort = soonAfter(() => controller.abort(new Error('stopped')))
    await expect(search('exit', abort, { signal: controller.signal })).rejects.toThrow('stopped')
  })
})

it('A limit that is reached in the event that fails lets the run fail', async () => {
  const slowCrash = () => {
    nowMs = timeLimitMs
    throw new Error('planted')
  }
  await expect(search('corrupt', (sim) => sim.at(13, slowCrash))).rejects.toThrow('planted')
})

describe('An exit between the last step and the end of the faults', () => {
  const steps = [{ atMs: 1013, do: 'pause', host: 'm1', forMs: 20_000 }]
  const scenario = { seed: 1, members: 2, steps }
  const exit = (sim) => sim.at(20_903, () => void sim.call('m0', (app) => app.exit()))

  it('is played once', async () => {
    const onSimulation = vi.fn(exit)
    const run = await examine({ ...scenario, calmMs: 70_001 }, { ...options, onSimulation })
    expect(run.report.outcome.message).toContain(FAILURES.exit)
    expect(onSimulation).toHaveBeenCalledOnce()
  })

  it('passes if the test restarts the program just afterwards', async () => {
    const member = project.save(
      'member.cjs',
      `const { Cluster } = require('node:module').createRequire(${JSON.stringify(import.meta.url)})('rollcall')
      new Cluster({ seeds: 'm0,m1' }).start()
      exports.exit = () => void setImmediate(() => process.exit(1))`,
    )
    function onSimulation(sim) {
      exit(sim)
      sim.at(21_013.5, () => sim.restart('m0'))
    }
    expect((await play(scenario, { program: () => ({ entry: member }), onSimulation })).outcome).toEqual({ ok: true })
  })
})

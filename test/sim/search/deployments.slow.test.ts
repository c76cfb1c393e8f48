import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { checkProperty } from '../../../sim/index.ts'
import { answersNode } from '../node/hosts.ts'

answersNode()

const reportDirectory = mkdtempSync(join(tmpdir(), 'rollcall-deploy-'))
afterAll(() => rmSync(reportDirectory, { recursive: true }))

const failure = (options) =>
  checkProperty({ reportDirectory, ...options }).then(
    () => expect.unreachable(),
    (error) => error,
  )

describe('A step with a grace period', () => {
  const stop = { atMs: 3217, do: 'leave', host: 'm1', graceMs: 7500 }
  const restart = { atMs: 3300, do: 'restart', host: 'm1', graceMs: 7500 }

  /** Plays the steps with a service whose handler is `onSignal`. Returns when m1 started, and why its peer removed it. */
  async function play(onSignal, steps = [stop, restart]) {
    const [startedMs, reasons] = [[], []]
    let sim
    const coverage = await checkProperty({
      replay: { seed: 1, members: 2, steps },
      onSimulation: (given) => (sim = given),
      service({ name, cluster }) {
        if (name === 'm0') cluster.on('leave', (_, reason) => reasons.push(reason))
        else startedMs.push(sim.now)
        if (onSignal !== undefined) process.on('SIGTERM', () => onSignal(cluster))
      },
    })
    return { downMs: startedMs[1] - stop.atMs, reasons, chart: sim.chart(), coverage: String(coverage) }
  }

  const after = (ms, then) => (cluster) => void setTimeout(() => then(cluster), ms)

  it('makes a service without a handler leave', async () => {
    const { downMs, reasons } = await play(undefined)
    expect(reasons).toEqual(['left'])
    expect(downMs).toBeLessThan(1000)
  })

  it('sends SIGTERM, and restarts the process once it has exited', async () => {
    const { downMs, reasons, chart, coverage } = await play(
      after(2345, (cluster) => cluster.leave().then(() => process.exit(0))),
    )
    expect(reasons).toEqual(['left'])
    expect(downMs).toBeGreaterThan(2345)
    expect(downMs).toBeLessThan(3345)
    expect(chart).toContain('SIGTERM')
    expect(chart).not.toContain('SIGKILL')
    expect(coverage).not.toContain('killed')
  })

  it('lets a handler go on after it has left the cluster', async () => {
    const { downMs } = await play((cluster) => cluster.leave().then(() => setTimeout(() => {}, 4000)))
    expect(downMs).toBeGreaterThan(4000)
    expect(downMs).toBeLessThan(5000)
  })

  it('lets a handler exit without leaving', async () => {
    expect(await play(() => process.exit(0))).toMatchObject({ downMs: 83, reasons: ['failed'] })
  })

  it('kills a process that is still there at its end', async () => {
    const { downMs, chart, coverage } = await play(() => {})
    expect(downMs).toBeGreaterThanOrEqual(7500)
    expect(downMs).toBeLessThan(7600)
    expect(chart).toContain('SIGKILL')
    expect(coverage).toContain('killed at the end of its grace period')
  })

  it('is the only one that runs the handler of a service', async () => {
    let signals = 0
    const { reasons } = await play(() => signals++, [{ ...stop, graceMs: undefined }])
    expect([signals, reasons]).toEqual([0, ['left']])
  })
})

describe('A stop fails no process that Node would have ended:', () => {
  const replay = { seed: 1, members: 2, steps: [{ atMs: 3217, do: 'leave', host: 'm1', graceMs: 7500 }] }

  it.each(['throws', 'exits'])('a program without a handler that %s when its cluster closes', async (mode) => {
    const program = (NAME) => ({ entry: new URL('no-handler.mjs', import.meta.url), env: { NAME, MODE: mode } })
    const fails = (sim) => sim.stats().membership.leaves.failed === 1 && sim.process('m1').signal === 'SIGTERM'
    expect(await checkProperty({ replay, program, rollout: {}, finally: { fails } })).toMatchObject({ runs: 1 })
  })

  it('a service with leaveOn whose handler raises the signal again', async () => {
    function service({ cluster }) {
      setInterval(() => cluster.state === 'closed' && expect.unreachable(), 100)
      process.once('SIGTERM', () => process.kill(process.pid, 'SIGTERM'))
    }
    const coverage = await checkProperty({ replay, service, options: () => ({ leaveOn: ['SIGTERM'] }) })
    expect(String(coverage)).not.toContain('killed')
  })
})

it('A deployment runs the handlers of all members', async () => {
  let stopped
  let most = 0
  const { faults } = await checkProperty({
    members: 4,
    faults: ['deploy'],
    runs: 2,
    onSimulation: () => (stopped = new Set()),
    service({ name, cluster }) {
      process.once('SIGTERM', () => {
        most = Math.max(most, stopped.add(name).size)
        void cluster.leave()
      })
    },
  })
  expect([most, faults.deploy]).toEqual([4, 2])
})

it('A counterexample shrinks to the stop that matters, and replays from its file', async () => {
  const options = {
    faults: ['deploy'],
    membersAtLeast: 2,
    service() {
      process.once('SIGTERM', () => {})
    },
    invariants: { 'nobody is killed': (sim) => sim.stats().faults.crash === 0 },
  }
  const { counterexample, message } = await failure({ ...options, seed: 2 })
  const { scenario, scenarioFile, reportFile } = counterexample
  expect(scenario.members).toBe(2)
  expect(scenario.steps).toEqual([expect.objectContaining({ do: 'leave', graceMs: 30_000 })])
  expect(message).toMatch(/SIGTERM[^]*SIGKILL/)
  expect(readFileSync(reportFile, 'utf8').includes('30.0 s of grace')).toBe(true)
  expect((await failure({ ...options, replay: scenarioFile })).code).toBe('PROPERTY_FAILED')
})

describe('The signal of checkProperty', () => {
  /** Aborts when this run begins. */
  function abortingIn(run) {
    const controller = new AbortController()
    const seen = { runs: 0, reason: new Error('the test has timed out') }
    function onSimulation() {
      if (++seen.runs === run) controller.abort(seen.reason)
    }
    return { seen, options: { members: 3, runs: 8, signal: controller.signal, onSimulation } }
  }

  it('starts no run if it is aborted already', async () => {
    const { seen, options } = abortingIn(1)
    expect(await failure({ ...options, signal: AbortSignal.abort(seen.reason) })).toBe(seen.reason)
    expect(seen.runs).toBe(0)
  })

  it('ends the search with its reason', async () => {
    const { seen, options } = abortingIn(2)
    expect(await failure(options)).toBe(seen.reason)
    expect(seen.runs).toBe(2)
  })

  it('ends the shrinking with the failure so far', async () => {
    const { seen, options } = abortingIn(4)
    const { code } = await failure({ ...options, invariants: { early: (sim) => sim.now < 500 } })
    expect([code, seen.runs]).toEqual(['PROPERTY_FAILED', 4])
  })
})

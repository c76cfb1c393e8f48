import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, afterEach, describe, expect, it, vi } from 'vitest'
import { checkProperty, parseScenario, play, shrink } from '../../../sim/index.ts'
import { ordinaryOptions } from '../../ordinary.ts'
import { program as command } from '../cli/support.ts'
import { answersNode } from '../node/hosts.ts'

answersNode()

const reportDirectory = mkdtempSync(join(tmpdir(), 'rollcall-rollout-'))
afterAll(() => rmSync(reportDirectory, { recursive: true }))
afterEach(() => vi.restoreAllMocks())

const deploy = (options) =>
  checkProperty({
    members: 3,
    faults: ['deploy'],
    runs: 3,
    options: (host) => ordinaryOptions(host),
    reportDirectory,
    ...options,
  })
const failure = (options) =>
  deploy(options).then(
    () => expect.unreachable(),
    (error) => error,
  )

const stop = (atMs, host) => ({ atMs, do: 'leave', host, graceMs: 30_000, waits: true })
const restart = (atMs, host) => ({ ...stop(atMs, host), do: 'restart' })
const scenarioOf = (...steps) => ({ seed: 1, members: 3, deployment: true, steps })
const ready = (sim, host) => sim.service(host).isReady
const program = (NAME) => ({ entry: new URL('leaves-on-sigterm.mjs', import.meta.url), env: { NAME } })

/** Replicas that drain, and that load their state after a restart. `runs` has what happened in each run. */
function replicas({ drainMs = 5130, loadMs = 2170 } = {}) {
  const runs = []
  function service({ name, cluster }) {
    const run = runs.at(-1)
    const replica = { isReady: !run.away.has(name), isLoading: run.away.has(name) }
    const loading = setTimeout(() => {
      Object.assign(replica, { isReady: true, isLoading: false })
      run.away.delete(name)
    }, loadMs)
    process.once('SIGTERM', () => {
      clearTimeout(loading)
      replica.isReady = false
      run.stoppedMs.push(run.sim.now)
      run.mostAway = Math.max(run.mostAway, run.away.add(name).size)
      setTimeout(() => void cluster.leave(), drainMs)
    })
    return replica
  }
  const onSimulation = (sim) => void runs.push({ sim, away: new Set(), stoppedMs: [], mostAway: 0 })
  return { runs, options: { service, onSimulation } }
}

describe('A rollout', () => {
  it('takes one member at a time in some runs, and several in others', async () => {
    const { runs, options } = replicas({ loadMs: 0 })
    await deploy({ ...options, runs: 12 })
    const whole = runs.filter(({ stoppedMs }) => stoppedMs.length >= 3)
    expect(new Set(whole.map(({ mostAway }) => mostAway))).toEqual(new Set([1, 2]))
  })

  it.each([1, 2])('keeps to maxUnavailable: %i', async (maxUnavailable) => {
    const { runs, options } = replicas()
    await deploy({ ...options, members: 4, rollout: { maxUnavailable, ready } })
    expect(Math.max(...runs.map(({ mostAway }) => mostAway))).toBe(maxUnavailable)
  })

  it('keeps to it in a replay whose stops overlap', async () => {
    const { runs, options } = replicas()
    const replay = scenarioOf(stop(3217, 'm1'), stop(3217, 'm2'), restart(3341, 'm1'), restart(3341, 'm2'))
    await deploy({ ...options, replay, rollout: { maxUnavailable: 1, ready } })
    expect(runs).toMatchObject([{ mostAway: 1, stoppedMs: { length: 2 } }])
  })

  it('calls a process that has just started, however long the old one drained', async () => {
    let early = 0
    const { options } = replicas({ drainMs: 15_130, loadMs: 53 })
    await deploy({ ...options, calls: ['read'], call: ({ isLoading }) => isLoading && early++ })
    expect(early).toBeGreaterThan(0)
  })

  it('keeps its clients calling while it waits', async () => {
    const replay = { ...scenarioOf(restart(3217, 'm1')), clients: { count: 1, calls: ['read'] } }
    const late = (_, calls) => expect(calls.at(-1).atMs).toBeGreaterThan(10_000)
    await deploy({ ...replicas().options, replay, rollout: { ready }, call() {}, finally: { late } })
  })

  it('keeps the timetable of steps without waits', async () => {
    const { runs, options } = replicas()
    const steps = [restart(3217, 'm1'), restart(3341, 'm2')].map((step) => ({ ...step, waits: undefined }))
    await deploy({ ...options, replay: { seed: 1, members: 3, steps }, rollout: { maxUnavailable: 1, ready } })
    expect(runs[0].stoppedMs.map(Math.floor)).toEqual([3217, 3341])
  })

  it.each([
    ['a partition', { atMs: 3100, do: 'partition', groups: [['m1']] }],
    ['a host that is down', { atMs: 3100, do: 'crash', host: 'm0' }],
  ])('does not blame a process for %s', async (_, fault) => {
    const replay = scenarioOf(fault, restart(23_217, 'm1'), restart(23_341, 'm2'))
    const rollout = { ready: (sim, host) => sim.cluster(host).size === 3 }
    expect(await deploy({ replay, rollout })).toMatchObject({ runs: 1 })
  })

  it('ends its slow links with the faults', async () => {
    function service({ cluster }) {
      cluster.on('message', ({ reply }) => reply('pong'))
      return () => cluster.ask('m1', 'ping', { timeoutMs: 97 })
    }
    const replay = { ...scenarioOf(restart(3217, 'm1')), network: { latencyMs: [61, 79] } }
    await deploy({ replay, service, finally: { answers: (sim) => sim.call('m0', (ask) => ask()) } })
  })

  it.each([
    ['aborts in its shutdown', "process.on('SIGTERM', () => process.abort())", 'rollout-exit'],
    ['hangs after its join', 'await join(); if (isRestart) await new Promise(() => {})', 'rollout-ready'],
    ['exits with 0 instead of starting', 'if (isRestart) process.exit(0); await join()', undefined, { kind: 'crash' }],
    ['is a job without a member', 'process.exit(0)', undefined, { ok: true }],
  ])('judges a program that %s', async (title, code, checker, expected = { ok: false }) => {
    const entry = join(reportDirectory, `${title.replaceAll(' ', '-')}.mjs`)
    const member = JSON.stringify(program('m2').entry.href)
    const header = `const isRestart = process.env.START !== '1', join = () => import(${member})`
    writeFileSync(
      entry,
      `${header}; setInterval(() => {}, 60_000); process.on('SIGTERM', () => setTimeout(process.exit, 500)); ${code}`,
    )
    let starts = 0
    const options = {
      rollout: {},
      program: (NAME) =>
        NAME === 'm2' ? { entry, env: { NAME, START: String(++starts) }, mayExit: expected.ok } : program(NAME),
    }
    const { outcome } = await play(scenarioOf(restart(3217, 'm2')), options)
    expect([outcome, outcome.checker]).toMatchObject([expected, checker])
  })

  it.each([
    ['never starts its member', 'if (isRestart) await new Promise(() => {}); await join()', 'rollout-ready', 0],
    [
      'warms up for two minutes',
      'if (isRestart) await new Promise((go) => setTimeout(go, 120_013)); await join()',
      undefined,
      0,
    ],
    ['may be a standby', 'await join(); if (isRestart) await new Promise(() => {})', undefined, 1],
  ])('judges a successor that %s, without the option rollout', async (title, code, checker, warnings) => {
    using warn = vi.spyOn(process, 'emitWarning').mockReturnValue()
    const entry = join(reportDirectory, `${title.replaceAll(' ', '-')}.mjs`)
    const member = JSON.stringify(program('m2').entry.href)
    const header = `const isRestart = process.env.START !== '1', join = () => import(${member})`
    writeFileSync(
      entry,
      `${header}; setInterval(() => {}, 60_000); process.on('SIGTERM', () => setTimeout(process.exit, 500)); ${code}`,
    )
    let starts = 0
    const deployed = (NAME) => (NAME === 'm2' ? { entry, env: { NAME, START: String(++starts) } } : program(NAME))
    const { outcome } = await play({ ...scenarioOf(restart(3217, 'm2')), deployment: true }, { program: deployed })
    expect([outcome.ok, outcome.checker, warn.mock.calls.length]).toEqual([checker === undefined, checker, warnings])
  })

  it("does not take the previous process's readiness for the new one's", async () => {
    const rollout = { ready: (sim, host) => host !== 'm1' || sim.now < 5000 }
    expect((await play(scenarioOf(restart(3217, 'm1')), { rollout })).outcome.checker).toBe('rollout-ready')
  })

  it('does not undo a scale-in for a slow start', async () => {
    const replay = scenarioOf(stop(3217, 'm2'), restart(3341, 'm1'))
    const two = (sim) => expect(sim.running).toEqual(['m0', 'm1'])
    await deploy({ ...replicas({ loadMs: 40_130 }).options, replay, rollout: { ready }, finally: { two } })
  })

  it('calls program() once for each process', async () => {
    const spy = vi.fn(program)
    await play(scenarioOf(restart(3217, 'm1'), restart(3341, 'm1')), { program: spy })
    expect(spy.mock.calls.flat()).toEqual(['m0', 'm1', 'm2', 'm1', 'm1'])
  })
})

describe('A shutdown during the join is no failure', () => {
  const service = ({ cluster }) => void process.on('SIGTERM', () => cluster.leave())
  it.each([
    ['of a service', { service }],
    ['of a service that awaits start()', { service: (host) => service(host) ?? host.cluster.start() }],
    ['of a service that does not await it', { service: (host) => service(host) ?? void host.cluster.start() }],
    ['of a program', { program }],
  ])('%s', async (_, options) => {
    const scenario = scenarioOf(
      { atMs: 4130, do: 'partition', groups: [['m0', 'm1', 'm2']] },
      { atMs: 5170, do: 'add', host: 'm3' },
      { ...stop(6190, 'm3'), waits: false },
    )
    expect((await play(scenario, { ...options, rollout: {} })).outcome).toEqual({ ok: true })
  })
})

const onSigterm = (handler) => ({ service: () => void process.once('SIGTERM', handler) })

/** A restarted process gives up. */
function locked() {
  const locks = new Set()
  function service({ name, cluster }) {
    if (locks.has(name)) void cluster.close()
    locks.add(name)
  }
  return { service, onSimulation: () => locks.clear() }
}

describe.each([
  ['did not become ready', 'rollout-ready', locked()],
  ['was killed', 'rollout-grace', onSigterm(() => {})],
  ['exited with code 1', 'rollout-exit', onSigterm(() => process.exit(1))],
])('A process that %s', (words, checker, options) => {
  it('fails a run with rollout, which shrinks and replays', async () => {
    const strict = { ...options, rollout: { maxUnavailable: 1, graceMs: '7.5s' } }
    const { message, counterexample } = await failure(strict)
    expect(counterexample).toMatchObject({ failure: { checker }, scenario: { steps: [{ graceMs: 7500 }] } })
    expect(message).toContain(`${counterexample.scenario.steps[0].host} ${words}`)
    expect(message).toContain('is told to stop')
    const again = await failure({ ...strict, replay: counterexample.scenarioFile })
    expect(again.counterexample.traceHash).toBe(counterexample.traceHash)
  })

  it.each([{ runs: 1 }, { replay: scenarioOf(restart(3217, 'm1')) }])('is a warning without it (%#)', async (how) => {
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    await deploy({ ...options, ...how })
    expect(JSON.stringify(warn.mock.calls)).toMatch(new RegExp(`With seed 1, m\\d ${words}`))
  })
})

describe('The option rollout', () => {
  it('accepts the exit code 143', () => deploy({ ...onSigterm(() => process.exit(143)), runs: 1, rollout: {} }))

  it.each([1, null, { maxUnavailable: 0 }, { maxUnavailable: '25%' }, { graceMs: -1 }, { ready: true }, { grace: 1 }])(
    'refuses %j',
    async (rollout) => {
      expect(await failure({ rollout })).toMatchObject({
        code: 'SIMULATION_OPTIONS',
        message: expect.stringContaining('rollout'),
      })
    },
  )

  it.each([() => Promise.reject(new Error('no')), (sim, host) => sim.call(host, () => true)])(
    'refuses an async ready (%#)',
    async (test) => {
      const { code, message } = await failure({ service() {}, rollout: { ready: test } })
      expect([code, message]).toEqual(['SIMULATION_OPTIONS', expect.stringContaining('must be synchronous')])
    },
  )

  it('shows what ready keeps throwing', async () => {
    const { message } = await failure({ service() {}, replay: scenarioOf(), rollout: { ready } })
    expect(message).toMatch(/m0 did not become ready.*rollout.ready threw.*isReady/)
  })

  it('warns if no run is a deployment', async () => {
    vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    expect(String(await deploy({ faults: [], runs: 1, rollout: {} }))).toContain('rollout had no effect')
  })

  it('reaches a swarm, and the replay of its failure', async () => {
    const [file, out] = [join(reportDirectory, 'stuck.mjs'), mkdtempSync(join(reportDirectory, 'swarm-'))]
    const service = `service() { process.on('SIGTERM', () => {}) }`
    writeFileSync(file, `export default { ${service}, members: 2, faults: ['deploy'], rollout: { graceMs: 1300 } }`)
    const swarm = await command(`swarm --service ${file} --seeds 1..1 --workers 1 --out ${out}`)
    const saved = readdirSync(out).find((name) => /(?<!drawn)\.json$/.test(name))
    const replay = await command(`run --scenario ${join(out, saved)} --service ${file}`)
    for (const { output, errors } of [swarm, replay]) expect(output, errors).toMatch(/was\s+killed[^.]*1\.30?\s+s/)
    expect(replay.code).toBe(swarm.code)
  })
})

describe('Shrinking a rollout', () => {
  const scenario = scenarioOf(stop(3217, 'm1'), restart(3341, 'm1'), stop(9130, 'm2'), restart(9170, 'm2'))
  const stopsTwo = ({ steps }) => steps.filter((step) => step.do === 'leave').length === 2

  it('keeps a restart that the next stop needs, and leaves gaps of a second', async () => {
    const { steps } = (await shrink(scenario, stopsTwo)).scenario
    expect(steps.map((step) => `${step.atMs} ${step.do}`)).toEqual(['0 leave', '1000 restart', '2000 leave'])
  })

  it('closes the gap of a race', async () => {
    const races = ({ steps }) => stopsTwo({ steps }) && steps[1].atMs - steps[0].atMs < 170
    expect((await shrink(scenario, races)).scenario.steps.map(({ atMs }) => atMs)).toEqual([0, 0, 1000])
  })
})

it('A step cannot have both waits and upon', () => {
  const step = { ...stop(3217, 'm1'), upon: { event: 'join', delayMs: 0, withinMs: 130 } }
  expect(() => parseScenario(scenarioOf(step))).toThrow('cannot be combined with upon or after')
})

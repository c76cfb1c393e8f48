/** How the end of a program's process decides a run, whichever way the scenario is played. */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { checkProperty, play, Simulation } from '../../../sim/index.ts'
import { forgetWarnings } from '../../../sim/kernel/warnings.ts'
import { examine } from '../../../sim/search/examine.ts'
import { program as builtCommand, said } from '../cli/support.ts'
import { answersNode } from '../node/hosts.ts'
import { temporaryProject } from '../node/projects.ts'

answersNode()
const project = temporaryProject()
const reportDirectory = join(project.folder, 'reports')

let warnings
beforeEach(() => {
  warnings = []
  vi.spyOn(process, 'emitWarning').mockImplementation((message) => warnings.push(message))
})
afterEach(() => vi.restoreAllMocks())

/** It writes to its disk, so that it does not count as idle. With its lone member, a run ends 10 s after the last step. */
const PRELUDE = `const fs = require('node:fs')
fs.appendFileSync('/data/starts', '.')
fs.fsyncSync(fs.openSync('/data/starts'))
const start = fs.readFileSync('/data/starts').length
const host = require('node:os').hostname()
const { Cluster } = require('node:module').createRequire(${JSON.stringify(import.meta.url)})('rollcall')
const cluster = new Cluster({ cluster: host })
cluster.start().catch(() => {})
const drain = (ms, then) => process.on('SIGTERM', () => setTimeout(then, ms))
`
let files = 0
const save = (extension, text) => project.save(`file-${files++}.${extension}`, text)
function programOf(source, settings = (_name) => ({})) {
  const entry = save('cjs', PRELUDE + source)
  return (name) => ({ entry, ...settings(name) })
}

const leave = (host = 'm1', atMs = 2137) => ({ atMs, do: 'leave', host })
const until = (atMs) => ({ atMs, do: 'heal' })
const scenarioOf = (...steps) => ({ seed: 1, members: 3, steps })
const outcomeOf = async (steps, options) => (await play(scenarioOf(...steps), options)).outcome
const NAMED = { graceMs: 30_011 }

const WARNINGS = {
  killed: /m1 still ran .* after SIGTERM, and was killed/,
  unclean: /m1 exited with code 1 when it was told to stop \(stdout: handed over/,
}
const kindsOf = (lines) =>
  lines.map((line) => Object.keys(WARNINGS).find((kind) => WARNINGS[kind].test(line)) ?? line).sort()

describe('The end of a process', () => {
  const ENDS = {
    'exit 0': 'process.exit(0)',
    'exit 1': 'process.exit(1)',
    throw: "throw new Error('boom')",
    kill: "process.kill(process.pid, 'SIGKILL')",
    none: '',
  }
  const SHORT = 5003
  /** Longer than a run would last by itself, but within the grace period. */
  const LONG = 20_003
  const OVERDUE = 50_003
  const BOTH = ['named', 'default']

  /** `crash` and `safety` are failures. A list has the warnings of a pass. */
  const TABLE = [
    // asked, drains, grace periods, and the verdict for each of ENDS
    [false, [SHORT, LONG, OVERDUE], BOTH, ['crash', 'crash', 'crash', 'crash', []]],
    [true, [SHORT, LONG], BOTH, [[], ['unclean'], 'crash', [], ['killed']]],
    [true, [OVERDUE], BOTH, ['safety', 'safety', 'safety', 'safety', 'safety']],
  ]
  const rows = TABLE.flatMap(([asked, drains, graces, verdicts]) =>
    drains.flatMap((ms) =>
      graces.flatMap((grace) =>
        Object.keys(ENDS).map((end, index) => ({ end, asked, ms, grace, verdict: verdicts[index] })),
      ),
    ),
  )

  it.each(rows)('$end after $ms ms, asked: $asked, $grace grace period: $verdict', async (row) => {
    const { end, asked, ms, grace, verdict } = row
    const then = `() => { console.log('handed over'); ${ENDS[end]} }`
    const { entry } = programOf(asked ? `drain(${ms}, ${then})` : `if (host === 'm1') setTimeout(${then}, ${ms})`)()
    const module = save(
      'mjs',
      `export default {
        program: () => ({ entry: ${JSON.stringify(entry)} }),
        rollout: ${JSON.stringify(grace === 'named' ? NAMED : undefined)},
        finally: { kept: (sim) => sim.process('m1').running || sim.process('m1').stdout.includes('handed over') },
      }`,
    )
    const { default: options } = await import(pathToFileURL(module).href)
    const scenario = scenarioOf(asked ? leave() : until(ms))

    const { outcome, traceHash } = await play(scenario, options)
    expect(outcome.ok ? kindsOf(warnings) : outcome.kind).toEqual(verdict)

    warnings = []
    forgetWarnings()
    const replayed = await checkProperty({ ...options, replay: scenario, reportDirectory }).then(
      () => kindsOf(warnings),
      (error) => error.counterexample.failure.kind,
    )
    expect(replayed).toEqual(verdict)

    const file = save('json', JSON.stringify(scenario))
    const { status, output, errors } = await said(['run', '--scenario', file, '--service', module, '--json'], 1000)
    expect(status === 'passed' ? kindsOf(errors.split('\n').filter(Boolean)) : status).toEqual(verdict)
    expect(JSON.parse(output).report.traceHash).toBe(traceHash)
  })

  it.each(['SIGHUP', 'SIGUSR2', 'SIGCONT'])('is not excused by an earlier %s that it handled', async (signal) => {
    const program = programOf(`process.on('${signal}', () => setTimeout(() => process.exit(1), 3001))`)
    const onSimulation = (sim) => sim.at(1013, () => sim.signal('m1', signal))
    expect((await outcomeOf([], { program, onSimulation })).message).toMatch(/^the program of m1 exited with code 1/)
  })

  it.each([
    ['SIGHUP', ''],
    ['SIGHUP', "process.once('SIGHUP', () => process.kill(process.pid, 'SIGHUP'))"],
    ['SIGINT', "process.on('SIGINT', () => process.exit(130))"],
    ['SIGUSR2', "process.on('SIGUSR2', () => process.exit(140))"],
  ])('is asked for by %s with %j', async (signal, source) => {
    const onSimulation = (sim) => sim.at(1013, () => sim.signal('m1', signal))
    const asked = (sim) => sim.hosts.filter((host) => sim.process(host).stopRequested).join() === 'm1'
    const outcome = await outcomeOf([], { program: programOf(source), onSimulation, finally: { asked } })
    expect([outcome, warnings]).toEqual([{ ok: true }, []])
  })
})

describe('A named grace period', () => {
  const program = programOf('drain(171_000, () => process.exit())')
  async function killsOf(steps, options) {
    const kills = []
    const onSimulation = (sim) => {
      sim.record.watch((entry) => entry.signal === 'SIGKILL' && kills.push(entry.atMs))
      options.onSimulation?.(sim)
    }
    expect(await outcomeOf(steps, { program, ...options, onSimulation })).toEqual({ ok: true })
    return kills
  }

  it.each([
    ['a step', [leave()], () => {}],
    ['two steps', [leave(), leave('m1', 9001)], () => {}],
    ['a signal', [], (sim) => sim.at(2137, () => sim.signal('m1', 'SIGTERM'))],
    ['leave()', [], (sim) => sim.at(2137, () => sim.leave('m1'))],
  ])('ends on time after %s, while the scenario goes on', async (_, steps, onSimulation) => {
    expect(await killsOf([...steps, until(200_000)], { rollout: NAMED, onSimulation })).toEqual([32_148])
  })

  it.each([NAMED, undefined])('is that of the step, with the rollout %j', async (rollout) => {
    const steps = [{ ...leave(), graceMs: 47_003 }, leave('m1', 9001)]
    expect(await killsOf(steps, { rollout })).toEqual([49_140])
  })

  it('does not kill a successor', async () => {
    expect(
      await killsOf([leave(), { atMs: 9001, do: 'restart', host: 'm1' }, until(60_000)], { rollout: NAMED }),
    ).toEqual([])
  })

  it('lets a write be lost in a long drain', async () => {
    const options = {
      program: programOf('exports.orders = new Set(); drain(20_003, () => process.exit())'),
      rollout: NAMED,
      call: ({ orders }, item) => void orders.add(item),
      finally: { kept: (sim) => [...sim.services.values()].some(({ orders }) => orders.has('tea')) },
    }
    const steps = [{ atMs: 1013, do: 'call', host: 'm1', with: 'tea' }, leave()]
    expect((await outcomeOf(steps, options)).checker).toBe('kept')
  })
})

describe('The default grace period', () => {
  const notKilled = (sim) => sim.hosts.every((host) => sim.process(host).signal !== 'SIGKILL')
  const m2Runs = (sim) => sim.now === 0 || sim.process('m2').running
  const OVERDUE = 'drain(171_000, () => process.exit())'

  it.each(['invariants', 'finally'])('is named if its kill breaks one of the %s', async (option) => {
    const { checker, message } = await outcomeOf([leave()], { program: programOf(OVERDUE), [option]: { notKilled } })
    expect(checker).toBe('notKilled')
    expect(message).toMatch(/m1 still ran 30.0 s after SIGTERM, and was killed.*raise rollout.graceMs/)
  })

  it('excuses no invariant that a drain broke', async () => {
    const options = { program: programOf('drain(15_003, () => process.exit())'), invariants: { m2Runs } }
    expect((await outcomeOf([leave('m2')], options)).checker).toBe('m2Runs')
  })

  it.each([
    ['an invariant', 'process.exit()', { m2Runs }, /^not always: m2Runs/],
    ['a crash', "throw new Error('boom')", {}, /^uncaught in m2: boom/],
    ['a crash that follows an invariant', "throw new Error('boom')", { notKilled }, /^not always: notKilled/],
  ])('does not excuse %s by the kill of another process', async (_, end, invariants, message) => {
    const program = programOf(`if (host === 'm1') ${OVERDUE}; else drain(29_003, () => { ${end} })`)
    const outcome = await outcomeOf([leave(), leave('m2', 19_001)], { program, invariants })
    expect(outcome.message).toMatch(message)
    expect(outcome.message).toMatch(WARNINGS.killed)
  })

  it.each(["throw new Error('boom')", 'process.exit(1)'])('does not excuse %s in a final condition', async (end) => {
    const program = programOf(`exports.ask = () => process.uptime() < 30 && void setTimeout(() => { ${end} })`)
    const answers = async (sim) => {
      await sim.call('m1', ({ ask }) => ask())
      await sim.run(13)
      return sim.process('m1').running
    }
    expect((await outcomeOf([], { program, finally: { answers } })).checker).toBe('answers')
  })

  it('does not excuse a crash loop that follows the kill', async () => {
    const program = programOf(
      `if (host === 'm1') { process.on('SIGTERM', () => {}); require('node:net').createServer().listen(3000) }
      if (host === 'm2') setTimeout(() => require('node:net').connect(3000, 'm1').on('close', () => process.exit(1)).on('error', () => {}).resume(), 1013)`,
      () => ({ restarts: true }),
    )
    const { message } = await outcomeOf([leave()], { program })
    expect(message).toMatch(/^the program of m2 is in a crash loop/)
    expect(message).toMatch(WARNINGS.killed)
  })

  it('is not escaped by the long fault-free phase of a scenario', async () => {
    const options = { program: programOf('drain(50_003, () => process.exit())'), finally: { notKilled } }
    const { report, scenario } = await examine({ ...scenarioOf(leave()), calmMs: 70_001 }, options)
    expect(report.outcome.checker).toBe('notKilled')
    expect((await play(scenario, options)).traceHash).toBe(report.traceHash)
  })

  it('leaves a service its time to recover from the kill', async () => {
    const options = { program: programOf(OVERDUE), finally: { recovered: ({ now }) => now > 90_000 } }
    expect([await outcomeOf([leave()], options), kindsOf(warnings)]).toEqual([{ ok: true }, ['killed']])
  })

  it('fails a search and a swarm, also beside an unused rollout', async () => {
    const module = save(
      'mjs',
      `export default {
        program: () => ({ entry: ${JSON.stringify(programOf(OVERDUE)().entry)} }),
        rollout: { maxUnavailable: 1 },
        onSimulation: (sim) => sim.at(3013, () => sim.signal('m1', 'SIGTERM')),
        invariants: { notKilled: (sim) => sim.process('m1').signal !== 'SIGKILL' },
      }`,
    )
    const { default: options } = await import(pathToFileURL(module).href)
    await expect(
      checkProperty({ ...options, members: 3, faults: ['clock-offset'], runs: 1, shrinkRuns: 0, reportDirectory }),
    ).rejects.toThrow(WARNINGS.killed)
    const flags = `--seeds 1 --members 3 --kinds clock-offset --workers 1 --out ${reportDirectory}`
    const { code, output } = await builtCommand(`swarm --service ${module} ${flags}`)
    expect([code, output.replaceAll(/\s+/g, ' ')]).toEqual([1, expect.stringMatching(WARNINGS.killed)])
  })
})

describe('A program that ends unasked', () => {
  const GIVES_UP = "console.error('could not start', new Error('no database')); cluster.close()"
  const RESTART = { atMs: 2137, do: 'restart', host: 'm1' }
  const UNASKED = /^the program of m1 exited with code 0 without being told to stop/

  it.each([undefined, true])('fails the run with its output and the remedy, with restarts: %s', async (restarts) => {
    const { message } = await outcomeOf([RESTART], {
      program: programOf(`if (start > 1) { ${GIVES_UP} }`, () => ({ restarts })),
    })
    expect(message).toMatch(UNASKED)
    expect(message).toMatch(/no database[^]*mayExit: true/)
  })

  it.each([[['alpha', 'beta', 'gamma']], [['web-1', 'web-2', 'web-3']], [['api', 'migrate', 'worker']]])(
    'is judged by mayExit, and not by the names %j',
    async (names) => {
      const source = `if (host === '${names[1]}') { console.log('done'); process.exit() }`
      const passes = async (mayExit) =>
        (await play({ ...scenarioOf(), names }, { program: programOf(source, () => ({ mayExit })) })).outcome.ok
      expect([await passes(false), await passes(true), warnings]).toEqual([false, true, []])
    },
  )

  it.each([
    [GIVES_UP, true],
    ["require('node:net').createServer().listen(3000); setTimeout(process.exit, 503)", true],
    ["process.kill(process.pid, 'SIGTERM')", true],
    ['process.exit(3)', false],
    ['process.abort()', false],
  ])('with mayExit, by %s, passes: %s', async (source, ok) => {
    const program = programOf(`if (host === 'm1') { ${source} }`, () => ({ mayExit: true }))
    expect([(await outcomeOf([], { program })).ok, warnings]).toEqual([ok, []])
  })

  it('may be a backend', async () => {
    const entry = save('cjs', "console.log('migrated')")
    expect((await outcomeOf([], { backends: { seed: { entry } } })).message).toMatch(/^the program of seed exited/)
    expect(await outcomeOf([], { backends: { seed: { entry, mayExit: true } } })).toEqual({ ok: true })
  })

  it.each([
    ['at its time', RESTART],
    ['upon an event', { ...RESTART, atMs: 0, upon: { event: 'join', delayMs: 2137, withinMs: 5000 } }],
  ])('is not excused by a restart %s', async (_, step) => {
    const entry = save(
      'cjs',
      `${PRELUDE.replace('{ cluster: host }', "{ seeds: 'm0' }")}if (host === 'm1' && start === 1) setTimeout(process.exit, 1013)`,
    )
    expect((await outcomeOf([step], { program: () => ({ entry }) })).message).toMatch(UNASKED)
  })

  it('is not overlooked while a final condition runs', async () => {
    const program = programOf("if (host === 'm1') setTimeout(process.exit, 100_003)")
    const { message } = await outcomeOf([], { program, finally: { waits: (sim) => sim.run(120_000) } })
    expect(message).toMatch(UNASKED)
  })

  it('is not one that was told to stop', async () => {
    const stops = [
      { ...leave(), graceMs: 30_000 },
      { atMs: 3001, do: 'crash', host: 'm2' },
    ]
    const program = programOf('drain(13, () => process.exit())')
    expect([await outcomeOf(stops, { program }), warnings]).toEqual([{ ok: true }, []])
  })

  it('is not one that waits for its restart when the run fails', async () => {
    const program = programOf("if (host === 'm1') setTimeout(() => process.exit(1), 1013)", () => ({ restarts: true }))
    const { checker } = await outcomeOf([], { program, invariants: { early: ({ now }) => now < 1500 } })
    expect([checker, warnings]).toEqual(['early', [expect.stringContaining('and is restarted')]])
  })

  it('is left to the test in a hand-written simulation', async () => {
    await using sim = new Simulation({ seed: 1, members: 1, program: programOf('process.exit()') })
    await sim.run(1013)
    expect(sim.process('m0').exitCode).toBe(0)
  })

  it('may be declared by --may-exit, which needs --program', async () => {
    const job = ['run', '--members', '2', '--program', save('cjs', 'process.exitCode = Number(process.env.CODE ?? 0)')]
    expect((await said(job)).status).toBe('crash')
    expect((await said([...job, '--may-exit'])).status).toBe('passed')
    expect((await said([...job, '--may-exit', '--env', 'CODE=3'])).status).toBe('crash')
    expect((await said('run --may-exit')).errors).toContain('needs --program')
  })
})

describe('A failed start', () => {
  const LOGS = `const log = (level, msg) => console.log(JSON.stringify({ level, time: Date.now(), hostname: host, msg }))
    for (let part = 0; part < 20; part++) log(30, 'loaded one more part of the service')
    log(50, 'DATABASE_URL is not set')`

  it.each([0, 1])('shows its error and not its banner, with the exit code %i', async (code) => {
    const program = programOf(`${LOGS}; process.exit(${code})`)
    const options = { program, members: 2, runs: 1, shrinkRuns: 0, faults: ['clock-offset'], reportDirectory }
    const error = await checkProperty({ ...options, calls: ['get'], call: () => fetch('http://localhost') }).catch(
      String,
    )
    expect(error).toMatch(new RegExp(`exited with code ${code}[^]*DATABASE_URL is not set`))
  })

  it('shows a list of problems when it is restarted', async () => {
    const source = "console.error('Invalid settings:\\n  SECRET: required'); process.exit(1)"
    await using sim = new Simulation({ seed: 1, members: 1, program: programOf(source, () => ({ restarts: true })) })
    await sim.run(13)
    expect(warnings).toEqual([expect.stringContaining('SECRET: required')])
  })
})

it.each([
  ["setTimeout(() => { throw new Error('boom') }, 13)", true],
  ["setTimeout(() => Promise.reject(new Error('boom')), 13)", true],
  ["if (start > 1) throw new Error('boom'); drain(0, process.exit)", true],
  ["throw new Error('boom')", false],
  ["drain(13, () => { throw new Error('boom') })", false],
])('The error of %s names restarts, if that would apply: %s', async (source, isNamed) => {
  const steps = [leave(), { atMs: 3001, do: 'restart', host: 'm1' }]
  const { message } = await outcomeOf(steps, { program: programOf(source) })
  expect([message.includes('boom'), message.includes('restarts: true')]).toEqual([true, isNamed])
})

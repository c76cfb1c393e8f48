import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { play, Simulation } from '../../../sim/index.ts'
import { investigate } from '../../../sim/search/investigate.ts'
import { localReplayer } from '../../../sim/search/replayer.ts'
import { answersNode } from '../node/hosts.ts'
import { temporaryProject } from '../node/projects.ts'

answersNode()
const project = temporaryProject()

let warnings = []
let listeners = []
beforeEach(() => {
  warnings = []
  listeners = process.listeners('warning')
  process.removeAllListeners('warning').on('warning', ({ message }) => warnings.push(message))
})
afterEach(async () => {
  await warned()
  process.removeAllListeners('warning')
  for (const listener of listeners) process.on('warning', listener)
})
const warned = () => new Promise((resolve) => setImmediate(() => resolve(warnings)))

/** `start` counts the processes of the host. */
const PRELUDE = `
const fs = require('node:fs')
fs.appendFileSync('/tmp/starts', '.')
const start = fs.readFileSync('/tmp/starts').length
const join = (options) => new (require('node:module').createRequire(${JSON.stringify(import.meta.url)})('rollcall').Cluster)({ seeds: 'm0,m1,m2', ...options }).start()
const alive = setInterval(() => {}, 60_000)
`
let files = 0
function programOf(source: string, options = {}) {
  const entry = project.save(`program-${files++}.cjs`, `${PRELUDE};${source}`)
  return () => ({ entry, ...options })
}
const restarting = (source: string) => programOf(source, { restarts: true })
const db = programOf("require('node:net').createServer((socket) => socket.on('error', () => {}).resume()).listen(5432)")

const restartsOf = (sim) => sim.record.steps.filter((step) => step.do === 'restart').map(({ atMs }) => Math.round(atMs))
const outcomeOf = async (steps, options) => (await play({ seed: 1, members: 3, steps }, options)).outcome

describe('A program with restarts', () => {
  const simulate = (source) => new Simulation({ seed: 1, members: 1, program: restarting(source) })

  it.each([
    ["console.error('no database'); process.exit(3)", 'exited with code 3, and is restarted: no database'],
    ["throw new Error('no database')", 'no database'],
    ["Promise.reject(new Error('no database'))", 'no database'],
    ["process.kill(process.pid, 'SIGKILL')", 'ended by SIGKILL'],
  ])('starts again with growing delays after %s', async (failure, reason) => {
    await using sim = simulate(`setTimeout(() => { ${failure} }, 7)`)
    await sim.run(100_000)
    expect(restartsOf(sim)).toEqual([1007, 3014, 7021, 15_028, 31_035, 61_042, 91_049])
    expect(await warned()).toEqual([expect.stringContaining(reason)])
  })

  it('gets the shortest delay again after a minute, and one warning for each reason', async () => {
    await using sim = simulate(`setTimeout(() => {
      throw new Error(start === 3 ? 'out of memory' : 'job ' + crypto.randomUUID() + ' failed at ' + Date.now())
    }, start === 3 ? 61_003 : 7)`)
    await sim.run(66_000)
    expect(restartsOf(sim)).toEqual([1007, 3014, 65_017])
    expect(await warned()).toEqual([expect.stringContaining('job'), expect.stringContaining('out of memory')])
  })

  describe.each([
    ['while it runs', 300],
    ['before its restart', 900],
  ])('stays down %s', (_, atMs) => {
    it.each(['crash', 'exit', 'vanish', 'leave', 'SIGTERM'])('after %s, until the test restarts it', async (stop) => {
      await using sim = simulate("process.on('SIGTERM', () => {}); setTimeout(() => process.exit(1), 713)")
      await sim.run(atMs)
      if (stop === 'SIGTERM') sim.signal('m0', stop)
      else sim[stop]('m0')
      await sim.run(40_000)
      expect([sim.running, restartsOf(sim)]).toEqual([[], []])
      sim.restart('m0')
      await sim.run(3000)
      expect(restartsOf(sim)).toHaveLength(2)
    })
  })

  it.each([
    ["process.on('SIGHUP', () => process.exit(1))", 1],
    ["process.on('SIGHUP', () => process.exit(0))", 0],
    ['', 0],
  ])('with %j restarts %i times after SIGHUP', async (source, count) => {
    await using sim = simulate(source)
    sim.at(13, () => sim.signal('m0', 'SIGHUP'))
    await sim.run(5000)
    expect(restartsOf(sim)).toHaveLength(count)
  })

  it('is not restarted twice if the test comes first', async () => {
    await using sim = simulate('if (start === 1) process.exit(1)')
    sim.at(313, () => sim.restart('m0'))
    await sim.run(5000)
    expect(restartsOf(sim)).toEqual([313])
  })

  it('warns of an uncaught error in its shutdown', async () => {
    await using sim = simulate("process.on('SIGTERM', () => { throw new Error('pool is closed') })")
    sim.at(13, () => sim.leave('m0'))
    await sim.run(5000)
    expect(await warned()).toEqual([expect.stringMatching(/was not restarted.*pool is closed/)])
  })

  it.each([
    ["setTimeout(() => require('node:child_process').spawn('ls'), 7)", 'SIMULATION_OUTSIDE'],
    ["require('./missing.cjs')", 'SIMULATION_START'],
  ])('still fails the run for %s', async (source, code) => {
    await using sim = simulate(source)
    await expect(sim.run(5000)).rejects.toMatchObject({ code })
    expect(await warned()).toEqual([])
  })

  const NEEDS_DB = "require('node:net').connect(5432, 'db', () => join()).resume()"
  const FAILOVER = [{ atMs: 2137, do: 'failover', host: 'db', forMs: 47_311 }]
  const allRun = (sim) => sim.running.length === 4 && sim.cluster('m0').size === 3

  it('outlasts a failover of its database, which fails it by default', async () => {
    const options = { backends: { db }, finally: { allRun } }
    expect(await outcomeOf(FAILOVER, { ...options, program: restarting(NEEDS_DB) })).toEqual({ ok: true })
    expect((await outcomeOf(FAILOVER, { ...options, program: programOf(NEEDS_DB) })).message).toMatch(
      /^uncaught .*ECONNRESET/,
    )
    const program = programOf(`${NEEDS_DB}.on('error', () => process.exit(1))`)
    expect((await outcomeOf(FAILOVER, { ...options, program })).message).toMatch(/exited with code 1[^]*restarts: true/)
  })

  it('may fail to load for a minute after the faults', async () => {
    const program = restarting("if (start > 1 && start < 8) throw new Error('locked'); join()")
    const steps = [{ atMs: 2137, do: 'restart', host: 'm0' }]
    expect(await outcomeOf(steps, { program, backends: { db }, finally: { allRun } })).toEqual({ ok: true })
  })

  it('is not brought back after a deployment has removed it', async () => {
    const steps = [{ atMs: 313, do: 'leave', host: 'm2', graceMs: 5000 }]
    const program = restarting('if (start === 1) process.exit(1); join()')
    expect(await outcomeOf(steps, { program, finally: { two: (sim) => sim.running.join() === 'm0,m1' } })).toEqual({
      ok: true,
    })
  })

  it.each([3, 20_000, 97_000])('fails a scenario if it dies %i ms after every start', async (ms) => {
    const source = `setTimeout(() => { throw new Error('leak') }, ${ms})`
    for (const options of [{ program: restarting(source) }, { backends: { db: restarting(source) } }]) {
      const { message } = await outcomeOf([{ atMs: ms + 1313, do: 'heal' }], options)
      expect(message).toMatch(/^the program of \w+ is in a crash loop.*\n.*leak/)
    }
  })

  it('needs a boolean', () => {
    expect(() => new Simulation({ seed: 1, program: programOf('', { restarts: 'always' }) })).toThrow(
      'restarts must be',
    )
  })
})

describe('A process that outlives its SIGTERM', () => {
  const LEAVE = [{ atMs: 2137, do: 'leave', host: 'm2' }]
  const IGNORES = "process.on('SIGTERM', () => {})"
  const draining = (ms) =>
    programOf(
      `join({ leaveOn: ['SIGTERM'] }); process.on('SIGTERM', () => setTimeout(() => clearInterval(alive), ${ms}))`,
    )
  const exited = (sim) => sim.process('m2').exitCode === 0

  it.each(["join({ leaveOn: ['SIGTERM'] })", 'join()', ''])(
    'is killed before the final conditions, with %j',
    async (member) => {
      const killed = (sim) => sim.process('m2').signal === 'SIGKILL' && (member === '' || sim.cluster('m0').size === 2)
      expect(await outcomeOf(LEAVE, { program: programOf(`${member}; ${IGNORES}`), finally: { killed } })).toEqual({
        ok: true,
      })
      expect(await warned()).toEqual([expect.stringMatching(/m2 still ran 30.* after SIGTERM, and was killed/)])
    },
  )

  it.each([
    [29_900, undefined],
    [171_000, { graceMs: 171_113 }],
  ])('may drain for %i ms with the rollout %j', async (ms, rollout) => {
    expect(await outcomeOf(LEAVE, { program: draining(ms), rollout, finally: { exited } })).toEqual({ ok: true })
    expect(await warned()).toEqual([])
  })

  it('does not get its successor killed', async () => {
    const steps = [...LEAVE, { ...LEAVE[0], do: 'restart' }]
    const options = { program: programOf(`join(); ${IGNORES}`), finally: { all: (sim) => sim.running.length === 3 } }
    expect([await outcomeOf(steps, options), await warned()]).toEqual([{ ok: true }, []])
  })

  it('is killed although a final condition would wait for its drain', async () => {
    const drained = (sim) =>
      sim.run(200_000).then(() => sim.hosts.every((host) => sim.process(host).signal !== 'SIGKILL'))
    const { message } = await outcomeOf(LEAVE, { program: draining(171_000), finally: { drained } })
    expect(message).toMatch(/^final check failed: drained[^]*raise rollout.graceMs/)
  })

  it('fails a condition that holds only until its drain ends', async () => {
    const options = { program: draining(29_100), finally: { serves: (sim) => sim.process('m2').running } }
    expect((await outcomeOf(LEAVE, options)).message).toMatch(/^final check failed: serves\n.*waited until m2.*graceMs/)
  })

  it('does not replace the cause of a failure that is shrunk', async () => {
    const intact = (sim) => sim.process('m0').signal !== 'SIGKILL' && restartsOf(sim).length === 0
    const options = { program: programOf(IGNORES), finally: { intact } }
    const steps = ['restart', 'leave'].map((action, index) => ({ atMs: 2137 + 313 * index, do: action, host: 'm0' }))
    const replayer = localReplayer(options)
    const found = await replayer.play({ seed: 1, members: 2, steps })
    const isAllowed = (scenario) => scenario.steps.some((step) => step.do === 'leave')
    const { smallest } = await investigate(found, replayer, { shrinkRuns: 8, isAllowed })
    expect((await play(smallest.scenario, options)).outcome.checker).toBe('intact')
  })

  it('excuses no other failure', async () => {
    const { message } = await outcomeOf(LEAVE, { program: draining(171_000), finally: { never: () => false } })
    expect(message).toMatch(/^final check failed: never[^]*SIGKILL/)
  })
})

import { readFileSync } from 'node:fs'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { checkProperty, describeScenario, parseScenario, play, scenarioText, shrink } from '../../../sim/index.ts'
import { actionOf } from '../../../sim/scenario/actions.ts'
import { HARSH_FAULTS } from '../../../sim/scenario/constraints.ts'
import { needsFinalHeal } from '../../../sim/scenario/final-heal.ts'
import { endMs } from '../../../sim/scenario/scenario.ts'
import { resolveProperty } from '../../../sim/search/options.ts'
import { Trials } from '../../../sim/search/trials.ts'
import { said } from '../cli/support.ts'
import { answersNode } from '../node/hosts.ts'
import { temporaryProject } from '../node/projects.ts'
import { generateScenario } from '../plans.ts'

answersNode()
const project = temporaryProject()

/** Hands out tickets from its memory. */
const db = {
  entry: project.save(
    'db.cjs',
    `let next = 0
    require('node:net').createServer((socket) => socket.on('error', () => {}).on('data', () => socket.write(++next + '\\n'))).listen(5000, 'db')`,
  ),
}

const entry = project.save(
  'client.cjs',
  `let socket, refusals = 0
  function connect() {
    socket = require('node:net').connect(5000, 'db', () => (refusals = 0)).setMaxListeners(0).resume()
      .on('error', ({ code }) => code === 'ECONNREFUSED' && refusals++)
      .on('end', () => process.env.BUG === 'stops at an end' && socket.removeAllListeners('close'))
      .on('close', () => (refusals < 10 || process.env.BUG !== 'gives up') && setTimeout(connect, 1000))
  }
  connect()
  exports.ticket = async () => {
    const used = socket
    used.write('?')
    try {
      return parseInt(await require('node:events').once(used, 'data', { signal: AbortSignal.timeout(2000) }))
    } catch (error) {
      if (process.env.BUG !== 'keeps its socket') used.destroy()
      throw error
    }
  }
  setInterval(() => {}, 60_000)`,
)

async function servesNewTickets(sim, calls) {
  for (const host of sim.running.filter((name) => name !== 'db')) {
    const take = () => sim.call(host, ({ ticket }) => ticket())
    const ticket = await take().catch(() => sim.run(180_000).then(take))
    expect(calls.filter(({ answer }) => answer >= ticket)).toEqual([])
  }
}

const search = (BUG, options) =>
  checkProperty({
    members: 2,
    program: () => ({ entry, env: { BUG } }),
    backends: { db },
    calls: ['ticket'],
    call: ({ ticket }) => ticket(),
    finally: { servesNewTickets },
    reportDirectory: project.folder,
    ...options,
  })

const failureOf = (promise) =>
  promise.then(
    () => expect.unreachable(),
    (error) => error,
  )
const failoversOf = ({ steps }) => steps.filter((step) => step.failover)

describe('A search', () => {
  it('finds a client that gives up, and shrinks to the failover', async () => {
    const { message } = await failureOf(search('gives up', { faults: 'harsh' }))
    expect(message).toMatch(/db fails over: its connections are reset, and it refuses new ones for 1\d/)
    expect(message).not.toMatch(/socket timeout|add it to backends/)
  })

  it('finds a client that mistakes a closed connection for a shutdown, and shrinks to the proxy', async () => {
    const eager = project.save('eager.cjs', readFileSync(entry, 'utf8').replace('connect, 1000', 'connect, 13'))
    const program = () => ({ entry: eager, env: { BUG: 'stops at an end' } })
    const { message } = await failureOf(search(undefined, { faults: ['failover'], program, seed: 4, runs: 2 }))
    expect(message).toContain('db fails over: its connections are reset, and a proxy accepts and closes new ones for')
  })

  it('finds a client that keeps a silent socket, and explains the fault', async () => {
    const { message } = await failureOf(search('keeps its socket', { faults: ['harsh', 'silent-failover'] }))
    expect(message).toMatch(/After the silent failover of db.*socket timeout.*keep-alives/)
    expect(message).toContain('db fails over silently: its connections never get a reply again.')
  })

  it('passes a correct client, whose backend keeps its memory', async () => {
    const coverage = await search(undefined, { faults: ['harsh', 'silent-failover'], runs: 5 })
    expect(coverage.faults).toMatchObject({ failover: 2, 'silent-failover': 1 })
    expect(String(coverage)).not.toContain('Not tried on')
  })

  it('says that it has not tried the silent kind', async () => {
    const coverage = await search('keeps its socket', { faults: ['failover'], runs: 2 })
    expect(String(coverage)).toMatch(/Not tried on db: silent-failover, .* 'silent-failover' in faults/)
    expect(coverage.longestOutageMs).toBeGreaterThanOrEqual(45_000)
  })

  it('does not blame the silence for a failure that resets cause too', async () => {
    const invariants = { 'never refused': (sim) => !(sim.record.connections.get('db:5000')?.refused > 0) }
    const { message } = await failureOf(search(undefined, { faults: ['silent-failover'], invariants }))
    expect(message).toContain('db fails over: ')
    expect(message).not.toContain('socket timeout')
  })

  it.each(['failover', 'silent-failover'])('refuses %s without backends', async (kind) => {
    await expect(checkProperty({ faults: [kind] })).rejects.toThrow(`${kind} needs backends`)
    expect((await said(`swarm --seeds 1..1 --kinds ${kind}`, 200)).errors).toContain(`${kind} needs backends`)
  })
})

describe('Generated scenarios', () => {
  const propertyWith = (options) => resolveProperty({ faults: 'harsh', members: 3, backends: { db }, ...options })
  function scenariosOf(options) {
    const trials = new Trials(propertyWith(options))
    return Array.from({ length: trials.remaining }, (_, index) => trials.scenarioOf(trials.peek(index)))
  }
  const EARLIER = { faults: HARSH_FAULTS.filter((kind) => kind !== 'failover'), runs: 164 }

  it.each([-77, 90_211])('from seed %i only gain a failover, after their other faults have ended', (seed) => {
    const [before, after] = [scenariosOf({ ...EARLIER, seed }), scenariosOf({ seed })]
    expect(after).toHaveLength(164)
    for (const [index, scenario] of after.entries()) {
      const [old, [failover]] = [before[index], failoversOf(scenario)]
      expect(scenario.steps.slice(0, old.steps.length)).toEqual(old.steps)
      if (failover === undefined) expect(scenario).toEqual(old)
      else
        expect([failover.atMs > endMs(old), needsFinalHeal(scenario), actionOf(failover)]).toEqual([
          true,
          false,
          'failover',
        ])
    }
    const lengths = after.flatMap(failoversOf).map(({ forMs }) => forMs)
    expect(lengths.length).toBeGreaterThan(20)
    const variants = after.flatMap(failoversOf).map(({ forMs, proxied }) => `${forMs <= 10_000} ${proxied}`)
    expect(new Set(variants)).toEqual(new Set(['true true', 'true undefined', 'false undefined']))
    expect([
      Math.min(...lengths) <= 2000,
      Math.max(...lengths) >= 45_000,
      Math.max(...lengths) <= 60_000,
    ]).not.toContain(false)
  })

  it('stay as they are without backends', () => {
    expect(scenariosOf({ faults: HARSH_FAULTS, runs: 40, backends: {} })).toEqual(
      scenariosOf({ ...EARLIER, runs: 40, backends: {} }),
    )
    expect(propertyWith({ backends: {} }).faults).not.toContain('failover')
  })

  it.each([[[]], [['thorough']], [['deploy']], [['slow-service', 'firewall']]])(
    'have both kinds on each backend beside %j, in time',
    (others) => {
      const options = {
        faults: [...others, 'failover', 'silent-failover'],
        backends: { db, cache: db },
        lengthAtMostMs: 9137,
        runs: 60,
      }
      const steps = scenariosOf(options).flatMap(failoversOf)
      expect(new Set(steps.map((step) => `${step.host} ${actionOf(step)}`)).size).toBe(4)
      expect(steps.filter(({ atMs }) => atMs > 9137)).toEqual([])
    },
  )

  it('keep their failover in place if another fault is left out', () => {
    const property = propertyWith({ faults: ['pause', 'crash', 'failover'] })
    for (let seed = 1; seed < 20; seed++)
      expect(failoversOf(generateScenario(property, seed, { without: 'pause' }))).toEqual(
        failoversOf(generateScenario(property, seed)),
      )
  })
})

describe('Shrinking', () => {
  const steps = [
    { atMs: 731, do: 'vanish', host: 'db' },
    { atMs: 1913, do: 'restart', host: 'db' },
    { atMs: 7321, do: 'disconnect', host: 'db', forMs: 913, failover: true },
  ]
  const scenario = { seed: 1, members: 1, backends: ['db'], steps }

  it('never leaves a backend down, which would fail any service', async () => {
    const shrunk = await shrink(scenario, (candidate) => candidate.steps.some((step) => step.do === 'vanish'))
    expect(shrunk.scenario.steps.map(actionOf)).toEqual(['vanish', 'restart'])
  })

  it('drops a proxy that the failure does not need', async () => {
    const proxied = { ...scenario, steps: [{ ...steps[2], proxied: true }] }
    const shrunk = await shrink(proxied, (candidate) => failoversOf(candidate).length > 0)
    expect(failoversOf(shrunk.scenario).map((step) => step.proxied)).toEqual([undefined])
  })

  it('tries the failover alone first', async () => {
    const shrunk = await shrink(scenario, (candidate) => failoversOf(candidate).length > 0, { playsAtMost: 1 })
    expect(shrunk.scenario.steps).toEqual([steps[2]])
  })
})

describe('The step', () => {
  const written = (step) => ({ seed: 1, members: 1, backends: ['db'], steps: [{ atMs: 731, host: 'db', ...step }] })

  it.each([{ do: 'Failover', silent: true }, { do: 'silent-failover' }])('may be written as %j', (step) => {
    const scenario = parseScenario(written({ ...step, forMs: '3s' }))
    expect(scenario).toEqual(written({ do: 'disconnect', forMs: 3000, failover: true, silent: true }))
    expect(parseScenario(scenarioText(scenario))).toEqual(scenario)
    expect(describeScenario(scenario)).toContain('db fails over silently')
  })

  it('keeps its proxy in a file', () => {
    const scenario = parseScenario(written({ do: 'failover', forMs: 731, proxied: true }))
    expect(parseScenario(scenarioText(scenario)).steps).toMatchObject([{ failover: true, proxied: true }])
  })

  it.each([
    [{ do: 'failover' }, 'forMs'],
    [{ do: 'failover', forMs: 1, reset: true }, 'reset cannot be combined with failover'],
    [{ do: 'disconnect', forMs: 1, silent: true }, 'silent needs failover'],
    [{ do: 'disconnect', forMs: 1, proxied: true }, 'proxied needs failover'],
  ])('%j is refused', (step, message) => expect(() => parseScenario(written(step))).toThrow(message))

  it('needs no length to be a fault', async () => {
    const warn = vi.spyOn(process, 'emitWarning')
    onTestFinished(() => warn.mockRestore())
    const { outcome } = await play(written({ do: 'failover', forMs: 0 }), { backends: { db } })
    expect([outcome, warn.mock.calls]).toEqual([{ ok: true }, []])
  })
})

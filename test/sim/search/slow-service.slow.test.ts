import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it, vi } from 'vitest'
import { expandSets } from '../../../sim/cli/service.ts'
import { checkProperty, play } from '../../../sim/index.ts'
import { firstAddress } from '../../../sim/machine/machine.ts'
import { takesUsedAddress } from '../../../sim/scenario/harsh/reused-address.ts'
import { seedRunsInTheEnd } from '../../../sim/scenario/scenario.ts'
import { turnsFrom, turnsOf } from '../../../sim/scenario/turns.ts'
import { examine } from '../../../sim/search/examine.ts'
import { resolveProperty } from '../../../sim/search/options.ts'
import { IS_FULL } from '../../full.ts'
import { ordinaryOptions, podNames } from '../../ordinary.ts'
import { answersNode } from '../node/hosts.ts'
import { generateScenario, worldOf } from '../plans.ts'

answersNode()

const reportDirectory = mkdtempSync(join(tmpdir(), 'rollcall-slow-'))
afterAll(() => rmSync(reportDirectory, { recursive: true }))

const KIND = 'slow-service'
const REUSE = 'reused-address'
const backends = { db: { entry: new URL('../play/backend.mjs', import.meta.url), crashes: true } }
const isGained = (theme) => theme === KIND || theme === REUSE
const slowSteps = ({ steps }) => steps.filter((step) => step.do === 'block-service' && step.byMs !== undefined)

function generate(options, isWanted = (theme) => theme === KIND) {
  const property = resolveProperty({ calls: ['a', 'b'], call: () => true, faults: [KIND], ...options })
  const turns = turnsFrom(property.seed, property)
  return Array.from({ length: property.runs }, () => turns.next().value)
    .filter(({ theme }) => isWanted(theme))
    .map(({ seed, theme }) => generateScenario(property, seed, { theme }))
}

describe("The fault 'slow-service'", () => {
  it.each([
    [20, {}],
    [20, { membersAtLeast: 1, seed: -7 }],
    [20, { members: podNames(50), profiles: ['wan', 'fast'], lengthAtMostMs: 0 }],
    [10, { faults: [KIND, 'thorough', 'add', 'reset'], runs: 20 }],
    [10, { faults: [KIND, 'deploy', 'firewall'], runs: 30 }],
    [10, { faults: 'harsh', backends }],
    [10, { faults: 'harsh', members: 1, backends }],
    [0, { faults: 'harsh', members: 1 }],
  ])('lasts for 20 to 90 s under a fixed rate of calls, in %i runs of %j', (count, options) => {
    const scenarios = generate(options)
    expect(scenarios).toHaveLength(count)
    for (const scenario of scenarios) {
      const [{ forMs }] = slowSteps(scenario)
      expect(forMs).toBeGreaterThanOrEqual(20_000)
      expect(forMs).toBeLessThanOrEqual(90_000)
      expect(scenario.clients.perSecond).toBeGreaterThan(0.5)
      expect(seedRunsInTheEnd(scenario)).toBe(true)
    }
  })

  it('slows one member, all of them, or a backend', () => {
    const whom = (scenario) =>
      slowSteps(scenario)
        .map(({ host }) => (host === 'db' ? host : 'member'))
        .join(' ')
    expect(new Set(generate({ members: 3, backends }).map(whom))).toEqual(
      new Set(['member', 'member member member', 'db']),
    )
  })

  it("meets the other faults of a list, and none under 'harsh'", () => {
    const others = (options) =>
      generate(options).flatMap(({ steps }) => steps.filter((step) => step.do !== 'block-service'))
    expect(others({ faults: [KIND, 'crash'] }).map((step) => step.do)).toContain('crash')
    expect(others({ faults: 'harsh', backends })).toEqual([])
  })

  it("keeps the test's own clients, for 15 s after the last late request", () => {
    for (const { clients, steps } of generate({ clients: 1 })) {
      const [{ atMs, forMs, byMs }] = steps
      expect([clients, steps.at(-1).atMs]).toEqual([{ count: 1, calls: ['a', 'b'] }, atMs + forMs + byMs + 15_000])
    }
  })

  it.each([true, false])('reaches a swarm (isProperty: %s)', (isProperty) => {
    const flags = { generator: 'targeted', kinds: [KIND], members: [3, 4], service: 'a.mjs', isProperty }
    expect(slowSteps(worldOf(flags, { seed: 2 }))).toHaveLength(1)
    const harsh = { ...flags, kinds: expandSets(['harsh']), members: [1, 3] }
    expect(worldOf(harsh, { seed: 19, theme: REUSE }).members).toBe(3)
  })

  it('counts only in a run that delayed a request, and says so if there was none', async () => {
    const search = (call) =>
      checkProperty({
        members: 2,
        faults: [KIND],
        runs: 1,
        service: ({ cluster }) => cluster.on('message', () => {}) && cluster,
        calls: [1],
        call,
      })
    using warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
    expect((await search((cluster) => cluster.send(cluster.peers()[0].name, 1))).faults).toEqual({ [KIND]: 1 })
    expect(warn).not.toHaveBeenCalled()
    await expect(search(() => true)).rejects.toMatchObject({
      code: 'PROPERTY_NOT_COVERED',
      coverage: { faults: { [KIND]: 0 } },
      message: expect.stringContaining('slow-service had no effect'),
    })
  })

  /** Each member has a breaker for its peer, which five failures open for `openMs`. */
  const breakers = (openMs) => ({
    members: podNames(2),
    options: IS_FULL ? ordinaryOptions : undefined,
    faults: [KIND],
    runs: IS_FULL ? 6 : 1,
    shrinkRuns: 0,
    reportDirectory,
    service: ({ cluster }) => {
      const breaker = { failures: 0, failedAtMs: 0 }
      cluster.on('message', ({ reply }) => reply('ok'))
      return async () => {
        if (breaker.failures >= 5 && performance.now() < breaker.failedAtMs + openMs)
          throw new Error('the breaker is open')
        try {
          await cluster.ask(cluster.peers()[0].name, 'read')
          breaker.failures = 0
        } catch (error) {
          breaker.failures++
          breaker.failedAtMs = performance.now()
          throw error
        }
      }
    },
    calls: ['read'],
    call: (read) => read(),
    finally: {
      async 'every peer is read again'(sim) {
        for (const host of sim.running) await sim.call(host, (read) => read())
      },
    },
  })

  it('finds a breaker that never closes again', () =>
    expect(checkProperty(breakers(Infinity))).rejects.toMatchObject({
      code: 'PROPERTY_FAILED',
      message: expect.stringContaining('the breaker is open'),
    }))

  it('gives a breaker a minute to close, and gets no member removed', async () => {
    expect(await checkProperty(breakers(60_000))).toMatchObject({ runsWithRemoval: 0 })
  })
})

describe("The slow services and reused addresses of 'harsh'", () => {
  it.each([
    [150, 164, 5],
    [130, 140, 2],
  ])('displace none of its other %i runs, whatever the first seed', (others, runs, members) => {
    const property = resolveProperty({ faults: 'harsh', members })
    // All cycles repeat after 318,780 seeds.
    const seeds = Array.from({ length: IS_FULL ? 319_000 : 5000 }, (_, index) => index - 200)
    const turns = seeds.flatMap((seed) => turnsOf(seed, property))
    const gainedBefore = [0]
    for (const { theme } of turns) gainedBefore.push(gainedBefore.at(-1) + Number(isGained(theme)))
    const displacing = turns.filter(
      ({ theme }, index) => theme === 'usual' && runs - (gainedBefore[index + runs] - gainedBefore[index]) < others,
    )
    expect([property.runs, displacing]).toEqual([runs, []])
  })

  it('give a restarted member the address that another gave up, in four runs', () => {
    const scenarios = generate({ faults: 'harsh', membersAtLeast: 1 }, (theme) => theme === REUSE)
    expect(scenarios).toHaveLength(4)
    for (const scenario of scenarios) {
      const [move, , taking] = scenario.steps.filter((step) => step.do !== 'call')
      expect(taking.addresses).toEqual([firstAddress(Number(move.host.slice(1)))])
      const withoutMove = { ...scenario, steps: scenario.steps.filter((step) => step !== move) }
      expect([scenario, withoutMove].map(takesUsedAddress)).toEqual([false, true])
    }
  })

  it('count a reused address', async () => {
    const { untried } = await checkProperty({ faults: 'harsh', members: 3, seed: 19, runs: 2 })
    expect(untried).not.toContain('address-reuse')
  })

  it('give a service that only queues its jobs the time to do them', async () => {
    const [scenario] = generate({ faults: 'harsh', members: 2, seed: 9, runs: 2 })
    const queueing = {
      service: () => ({ doneAt: 0 }),
      call: (queue) => void (queue.doneAt = Math.max(queue.doneAt, Date.now()) + 800),
      finally: { 'all jobs are done': (sim) => sim.call('m0', (queue) => queue.doneAt <= Date.now()) },
    }
    const clients = { ...scenario.clients, perSecond: 5, hosts: ['m0'] }
    expect((await examine({ ...scenario, clients }, queueing)).report.outcome).toEqual({ ok: true })
  })

  describe('with callTimeoutMs', () => {
    const [scenario] = generate({ faults: 'harsh', members: 2, seed: 9, runs: 2 })
    const asking = {
      service: ({ cluster }) => cluster.on('message', ({ reply }) => reply('ok')) && cluster,
      call: (cluster) => cluster.ask(cluster.peers()[0].name, 'job', { timeoutMs: 10_000 }),
      callTimeoutMs: 1000,
    }

    it('let a call take longer, unlike a list that names the fault, and end with a quiet time', async () => {
      const final = { 'is quiet': (sim, calls) => sim.now - calls.at(-1).atMs >= 4000 }
      expect((await examine(scenario, { ...asking, finally: final })).report.outcome).toEqual({ ok: true })
      const { outcome } = await play(generate({ members: 2, runs: 1 })[0], asking)
      expect(outcome).toMatchObject({ ok: false, message: expect.stringContaining('callTimeoutMs') })
    })

    it('require every call to settle', async () => {
      const short = {
        ...scenario,
        members: 1,
        clients: { ...scenario.clients, hosts: undefined },
        calmMs: 0,
        steps: [],
      }
      const { outcome } = await play(short, { ...asking, call: () => new Promise(() => {}) })
      expect(outcome).toMatchObject({ ok: false, message: expect.stringContaining('has not settled') })
    })
  })
})

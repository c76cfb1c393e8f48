import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { checkProperty, describeScenario, drawScenario, parseScenario, play } from '../../../sim/index.ts'
import { answersNode } from '../node/hosts.ts'
import { worldOf } from '../plans.ts'

answersNode()

const application = { service: () => ({}), calls: ['work'], call: () => sleep(3000) }

describe('callsPerSecond', () => {
  it('makes calls that do not wait for each other until 15 s after the faults, and a quiet time follows', async () => {
    let splitMs = 0
    const coverage = await checkProperty({
      ...application,
      members: 3,
      faults: ['partition'],
      runs: 1,
      callsPerSecond: 4,
      onSimulation: () => (splitMs = 0),
      invariants: {
        'notes the last partition'(sim) {
          if (!sim.reaches('m0', 'm1') || !sim.reaches('m0', 'm2')) splitMs = sim.now
        },
      },
      finally: {
        'has that load'(sim, calls) {
          expect(calls.map(({ atMs }) => atMs)).toEqual(calls.map((_, index) => 250 * (index + 1)))
          expect(calls.at(-1).atMs).toBeGreaterThan(splitMs + 14_500)
          expect(sim.now).toBeGreaterThan(calls.at(-1).atMs + 4000)
        },
      },
    })
    expect(coverage.finally).toEqual({ 'has that load': 1 })
  })

  it.each([
    [{ ...application, clients: 2 }, 'cannot be combined with clients'],
    [{}, 'needs call and calls'],
    [{ ...application, callsPerSecond: 0 }, 'must be a number from 0.01 to 1000'],
  ])('is refused with %j', (options, problem) =>
    expect(checkProperty({ callsPerSecond: 4, ...options })).rejects.toMatchObject({
      code: 'SIMULATION_OPTIONS',
      message: expect.stringContaining(`callsPerSecond ${problem}`),
    }),
  )

  it('is checked by drawScenario too', () => {
    expect(() => drawScenario(1, { callsPerSecond: 4 })).toThrow('callsPerSecond needs calls')
    expect(() => drawScenario(1, { callsPerSecond: 4, calls: [1], clients: 2 })).toThrow('cannot be combined')
  })

  it.each([
    ['random', true],
    ['random', false],
    ['targeted', true],
    ['targeted', false],
  ])('reaches a swarm with the %s generator (isProperty: %s)', (generator, isProperty) => {
    const constraints = { calls: ['work'], callsPerSecond: 2.5, membersAtMost: 4 }
    for (let seed = 1; seed <= 6; seed++) {
      const flags = { generator, isProperty, constraints, kinds: ['crash', 'add'] }
      const { clients, steps } = worldOf(flags, { seed }, application)
      expect(clients).toMatchObject({ calls: ['work'], perSecond: 2.5 })
      expect(steps.filter((step) => step.do === 'call')).toEqual([])
    }
  })
})

describe('A scenario with calls at a fixed rate', () => {
  const scenarioWith = (clients) => ({
    seed: 1,
    members: 3,
    clients: { count: 1000, calls: ['work'], perSecond: 5, ...clients },
    steps: [{ atMs: 3170, do: 'heal' }],
  })

  async function callsOf(scenario, options = { service: application.service, call: application.call }) {
    let made
    const { outcome } = await play(scenario, { ...options, finally: { keeps: (_sim, calls) => void (made = calls) } })
    expect(outcome).toEqual({ ok: true })
    return made
  }

  it('calls only its hosts, and has at most count calls open', async () => {
    const calls = await callsOf(scenarioWith({ count: 2, hosts: ['m1'] }))
    const openAt = ({ atMs }) => calls.filter((call) => call.atMs <= atMs && call.settledAtMs > atMs).length
    expect(new Set(calls.map(({ host }) => host))).toEqual(new Set(['m1']))
    expect(Math.max(...calls.map(openAt))).toBe(2)
  })

  it('converges while its calls change metadata', async () => {
    let lastCallMs
    const { outcome, convergedAfterMs } = await play(
      { ...scenarioWith({ perSecond: 20 }), members: 2, settings: { profile: 'local' }, network: { latencyMs: 55 } },
      {
        service: ({ cluster }) => cluster,
        call: (cluster) => void cluster.setMetadata((lastCallMs = performance.now())),
      },
    )
    expect(outcome).toEqual({ ok: true })
    expect(convergedAfterMs).toBeLessThan(1000)
    expect(lastCallMs).toBeGreaterThan(3170 + 14_000)
  })

  it('passes although its calls keep the views apart', async () => {
    let lastCallMs
    const readerOf = (name) => (raw) => (name === 'm1' && raw === 'busy' ? expect.unreachable() : raw)
    const { outcome, boundMs } = await play(
      { ...scenarioWith({ perSecond: 5, hosts: ['m0'] }), members: 2, settings: { profile: 'local' } },
      {
        options: (name) => ({ readMetadata: readerOf(name) }),
        service: ({ cluster }) => ({ cluster: cluster.on('warning', () => {}), idle: undefined }),
        call(service) {
          lastCallMs = performance.now()
          clearTimeout(service.idle)
          service.idle = setTimeout(() => service.cluster.setMetadata('idle'), 1000)
          void service.cluster.setMetadata('busy')
        },
      },
    )
    expect(outcome).toEqual({ ok: true })
    expect(lastCallMs).toBeGreaterThan(3170 + boundMs + 14_000)
  })

  it('is described, and its hosts are checked', () => {
    expect(describeScenario(scenarioWith({ hosts: ['m1'] }))).toContain('5 calls a second to m1, with "work"')
    expect(() => parseScenario(scenarioWith({ hosts: ['m3'] }))).toThrow('clients.hosts[0] must be a host')
  })
})

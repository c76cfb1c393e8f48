import { afterEach, describe, expect, it, vi } from 'vitest'
import {
  describeScenario,
  drawScenario,
  FAULT_KINDS,
  parseScenario,
  play,
  type Scenario,
  Simulation,
} from '../../../sim/index.ts'
import { isAboutFlag, KIND } from '../../../sim/report/events.ts'
import { reportHtml, reportSvg } from '../../../sim/report/html.ts'
import { Engine } from '../../../src/protocol/engine.ts'
import type { ServiceState } from '../../../src/protocol/service-state.ts'

const HUNG_AFTER_MS = 5000

async function started(options: object = {}) {
  const sim = new Simulation({
    seed: 1,
    members: 3,
    options: () => ({ profile: 'fast', hungAfterMs: HUNG_AFTER_MS, ...options }),
  })
  await sim.run(1000)
  expect(sim.converged()).toBe(true)
  return sim
}

const seen = (sim: Simulation) => sim.cluster('m0').member('m1')

describe('A blocked service with the protocol thread', () => {
  it.each([{}, { keys: [new Uint8Array(32).fill(7)] }])(
    'is busy, is removed after hungAfterMs, and returns (%#)',
    async (options) => {
      await using sim = await started(options)
      const { instance, incarnation } = seen(sim)!
      sim.blockService('m1', 8000)
      await sim.run(1000)
      expect(seen(sim)?.busy).toBeUndefined()
      await sim.run(HUNG_AFTER_MS - 1000)
      expect(seen(sim)).toMatchObject({ state: 'alive', busy: true })
      await sim.run(1000)
      expect(sim.stats().membership).toMatchObject({ suspicions: 0, leaves: { failed: 2 } })
      await sim.run(3000)
      expect(seen(sim)?.instance).toBe(instance)
      expect(seen(sim)?.incarnation).toBeGreaterThan(incarnation)
      expect(seen(sim)?.busy).toBeUndefined()
    },
  )

  it('gets its events in order when it resumes', async () => {
    await using sim = await started()
    const events: unknown[] = []
    sim
      .cluster('m1')
      .on('message', ({ data }) => events.push([sim.now, data]))
      .on('leave', ({ name }) => events.push([sim.now, name]))
    sim.blockService('m1', 3000)
    sim.cluster('m2').send('m1', 'bye')
    sim.at(1500, () => sim.crash('m2'))
    await sim.run(4000)
    expect(events).toEqual([
      [4000, 'bye'],
      [4000, 'm2'],
    ])
  })

  it.each([
    ['exit', 10],
    ['crash', 1500],
    ['pause', 1500],
    ['block', 1500],
  ] as const)('loses its thread too on %s', async (fault, withinMs) => {
    await using sim = await started()
    sim.blockService('m1', 3000)
    sim[fault]('m1', 3000)
    await sim.run(withinMs)
    expect(seen(sim)).toBeUndefined()
  })

  it('holds back calls to a simulated service', async () => {
    await using sim = new Simulation({ seed: 1, members: 2, service: () => ({}), options: () => ({ profile: 'fast' }) })
    await sim.run(1000)
    sim.blockService('m1', 3000)
    expect(await sim.call('m1', () => sim.now)).toBe(4000)
    expect(sim.stats().membership.suspicions).toBe(0)
  })

  it('shows in the report for as long as peers saw it busy', async () => {
    await using sim = await started()
    expect(reportSvg(sim.history)).not.toContain('class="busy"')
    sim.blockService('m1', 3000)
    await sim.run(4000)
    const flags = sim.history.events().filter(({ kind }) => isAboutFlag(kind))
    expect(flags.map(({ subject, kind, atMs }) => [subject, kind, Math.round(atMs / 1000)])).toEqual([
      [1, KIND.busy, 2],
      [1, KIND.busy, 2],
      [1, KIND.responsive, 4],
      [1, KIND.responsive, 4],
    ])
    expect(reportHtml(sim.history)).toContain('<path class="busy"')
    expect(reportSvg(sim.history)).toContain('listed as busy')
  })
})

it('pauses an inline member whose service is blocked', async () => {
  await using sim = await started({ thread: false })
  sim.blockService('m1', 3000)
  await sim.run(1500)
  expect(seen(sim)).toBeUndefined()
  expect(sim.stats().faults).toMatchObject({ 'blocked-service': 1, pause: 1 })
})

it('starts warm with the thread', async () => {
  await using sim = new Simulation({ seed: 1, members: 4, warm: true, options: (name) => ({ thread: name !== 'm0' }) })
  await sim.run(0)
  expect(sim.converged()).toBe(true)
})

describe('A scenario with the thread', () => {
  const scenario: Scenario = {
    seed: 1,
    members: 3,
    settings: { profile: 'fast' },
    thread: true,
    hungAfterMs: HUNG_AFTER_MS,
    steps: [
      { atMs: 1000, do: 'block-service', host: 'm1', forMs: 8000 },
      { atMs: 2000, do: 'ask', host: 'm0', to: 'm1', count: 2, bytes: 9 },
    ],
  }
  afterEach(() => void vi.restoreAllMocks())

  it('has the same trace with and without checkers', async () => {
    const { traceHash } = await play(scenario, { checks: false })
    expect(await play(scenario)).toMatchObject({ outcome: { ok: true }, traceHash })
  })

  it('allows hung notices beyond the gossip budget', async () => {
    const settings = { profile: 'local', gossipPerSecond: 5, gossipBurst: 3 } as const
    expect((await play({ ...scenario, members: 5, warm: true, sealed: true, settings })).outcome).toEqual({ ok: true })
  })

  it('is parsed and described', () => {
    expect(describeScenario(parseScenario({ ...scenario, hungAfterMs: '2s' }))).toMatch(
      /on a thread; .* hung after 2 s[^]*service of m1 is blocked for 8 s/,
    )
    expect(() => parseScenario({ ...scenario, hungAfterMs: 10 })).toThrow(/hungAfterMs/)
  })

  it.each<[ServiceState, ServiceState, string]>([
    ['busy', 'hung', 'was not blocked for hungAfterMs'],
    ['responsive', 'busy', 'lists m1 as busy'],
    ['hung', 'busy', 'still lists m1'],
  ])('fails if the engine treats %s as %s', async (actual, wrong, message) => {
    const { setServiceState } = Engine.prototype
    vi.spyOn(Engine.prototype, 'setServiceState').mockImplementation(function (this: Engine, state, now) {
      setServiceState.call(this, state === actual ? wrong : state, now)
    })
    expect((await play(scenario)).outcome).toMatchObject({ checker: 'hung', message: expect.stringContaining(message) })
  })

  it('fails if a busy member stops answering', async () => {
    const { receive } = Engine.prototype
    vi.spyOn(Engine.prototype, 'receive').mockImplementation(function (this: Engine, packet, from, size, now) {
      if (this.self.name !== 'm1' || now < 2000) receive.call(this, packet, from, size, now)
    })
    expect((await play(scenario)).outcome).toMatchObject({ checker: 'blameless' })
  })

  it('is generated for a small share of seeds, and changes nothing else in them', () => {
    const faults = FAULT_KINDS.filter((kind) => kind !== 'blocked-service' && !kind.endsWith('-disk'))
    const generated = Array.from({ length: 100 }, (_, seed) => drawScenario(seed))
    const threaded = generated.filter(({ thread }) => thread).length
    expect(threaded).toBeGreaterThan(3)
    expect(threaded).toBeLessThan(20)
    for (const { thread: _thread, hungAfterMs: _hungAfterMs, steps, ...rest } of generated) {
      expect({ ...rest, steps: steps.filter((step) => step.do !== 'block-service') }).toEqual(
        drawScenario(rest.seed, { faults }),
      )
    }
  })
})

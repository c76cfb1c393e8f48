/** Faults that come right after a host has done something so many times, instead of at a time. */
import { describe, expect, it } from 'vitest'
import {
  describeScenario, drawScenario, type Host, type Moment, MOMENTS, parseScenario, play, type PlayOptions, type Scenario, scenarioText, shrink, type Step,
} from '../../../sim/index.ts'
import { endMs, seedRunsInTheEnd } from '../../../sim/scenario/scenario.ts'

/** The first host says that the other has a copy before it sends that: a crash in between breaks the promise, and no time lies in between. */
class Ledger {
  readonly #host: Host

  constructor(host: Host, kept: unknown[]) {
    this.#host = host
    host.cluster.on('message', async ({ data, reply }) => {
      if (host.name !== 'm0') return void kept.push(data)
      await reply('kept')
      host.cluster.send('m1', data)
    })
  }

  put(what: unknown): Promise<unknown> {
    return this.#host.cluster.ask('m0', what as string)
  }
}

function checked(): PlayOptions<Ledger> {
  let kept: unknown[] = []
  return {
    onSimulation: () => void (kept = []),
    service: (host) => new Ledger(host, kept),
    call: (ledger, what) => ledger.put(what),
    finally: { 'what was confirmed is kept': (_sim, calls) => calls.every(({ answer, with: what }) => answer === undefined || kept.includes(what)) },
  }
}

const calls = [1000, 2000, 3000, 4000].map((atMs): Step => ({ atMs, do: 'call', host: 'm1', with: atMs }))
const restart: Step = { atMs: 0, do: 'restart', host: 'm0', after: { moment: 'answer', count: 3, withinMs: 10_000 } }
const world: Scenario = { seed: 1, members: 2, warm: true, settings: { profile: 'local' }, steps: [restart, ...calls] }

describe('A fault that waits for a moment', () => {
  it('comes right after it, before all that follows, and is the same in each play', async () => {
    const [one, other] = [await play(world, checked()), await play(world, checked())]
    expect(one.outcome).toMatchObject({ kind: 'safety', checker: 'what was confirmed is kept' })
    expect(one.outcome).toMatchObject({ message: expect.stringMatching(/ {2}300\d\.\d+ ms {2}restart m0$/m) as string })
    expect(other.traceHash).toBe(one.traceHash)
  })

  it('does not come if its moment takes too long, and begins the quiet no earlier than it can be over', async () => {
    const late: Scenario = { ...world, steps: [{ ...restart, after: { moment: 'answer', count: 3, withinMs: 2500 } } as Step, ...calls] }
    const { outcome, faults } = await play(late, checked())
    expect([outcome, faults['restart']]).toEqual([{ ok: true }, undefined])
    expect(endMs(world)).toBe(10_000)
    expect(endMs({ steps: [{ atMs: 5, do: 'pause', host: 'm0', forMs: 100, after: { moment: 'send', count: 1, withinMs: 1000 } }] })).toBe(1105)
  })

  it('is kept in files and told in a sentence', () => {
    expect(parseScenario(scenarioText(world))).toEqual(world)
    expect(describeScenario(world)).toContain('\nFrom 0 s on, m0 restarts right after its 3rd answer, if that comes within 10 s.\n')
    const wrong = { ...world, steps: [{ atMs: 0, do: 'crash', host: 'm0', after: { moment: 'reply', count: 0 } }] }
    expect(() => parseScenario(wrong)).toThrow(/steps\[0\]\.after\.moment must be one of "send", .*\n.*steps\[0\]\.after\.count must be a whole number from 1 .*\n.*steps\[0\]\.after\.withinMs/)
  })

  it('is shrunk to the lowest count that fails, and to a plain time where that fails too', async () => {
    const aimed = await shrink(world, ({ steps }) => steps.some((step) => 'after' in step && (step.after?.count ?? 0) >= 2))
    expect(aimed.scenario.steps).toEqual([{ atMs: 0, do: 'restart', host: 'm0', after: { moment: 'answer', count: 2, withinMs: 0 } }])
    const plain = await shrink(world, ({ steps }) => steps.some((step) => step.do === 'restart'))
    expect(plain.scenario.steps).toEqual([{ atMs: 0, do: 'restart', host: 'm0' }])
  })

  it('leaves a seed running in the end, however late it comes', () => {
    const crash: Step = { atMs: 0, do: 'crash', host: 'm0', after: { moment: 'send', count: 1, withinMs: 1000 } }
    const back = (atMs: number): Scenario => ({ seed: 1, members: 1, steps: [crash, { atMs, do: 'restart', host: 'm0' }] })
    expect([500, 1000].map((atMs) => seedRunsInTheEnd(back(atMs)))).toEqual([false, true])
  })
})

describe('Drawn faults that wait for moments', () => {
  const constraints = { membersAtMost: 4, profiles: ['local'], lengthAtMostMs: 8000 } as const
  const seeds = Array.from({ length: 200 }, (_, index) => index + 1)

  it('are there only where a caller asks, and leave the others as they are', () => {
    const stepsOf = (seed: number, moments: readonly Moment[] = []): readonly string[] => {
      const { steps } = drawScenario(seed, { ...constraints, moments })
      // One more restart of the first host may be needed in the end, or one less; and no process may start while its host is disconnected.
      return steps.filter((step) => step.do !== 'disconnect' && (step.do !== 'restart' || step.host !== 'm0')).map((step) => JSON.stringify(step))
    }
    for (const seed of seeds) {
      const [plain, aimed] = [stepsOf(seed), stepsOf(seed, MOMENTS)]
      expect(plain.filter((step) => step.includes('"after"') || !aimed.includes(step))).toEqual([])
    }
    expect(seeds.every((seed) => stepsOf(seed, MOMENTS).length === stepsOf(seed).length)).toBe(false)
  })

  it('are of the kinds that are allowed, over by the end, and leave a seed running', () => {
    const drawn = seeds.map((seed) => drawScenario(seed, { ...constraints, faults: ['crash', 'pause'], moments: ['write', 'send'] }))
    const aimed = drawn.flatMap(({ steps }) => steps.filter((step) => 'after' in step))
    expect(new Set(aimed.map((step) => step.do))).toEqual(new Set(['crash', 'pause']))
    expect(drawn.filter((scenario) => endMs(scenario) > 8000 || !seedRunsInTheEnd(scenario))).toEqual([])
  })
})

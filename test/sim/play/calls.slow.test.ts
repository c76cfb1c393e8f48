import { setTimeout as sleep } from 'node:timers/promises'
import { describe, expect, it } from 'vitest'
import { type Called, describeScenario, drawScenario, failsLike, parseScenario, play, type PlayOptions, type Scenario, scenarioText, shrink } from '../../../sim/index.ts'
import { answersNode } from '../node/hosts.ts'

answersNode()

/** Keeps what it is told, and answers how much that is. It never answers to `wait`. */
class Notes {
  readonly kept: unknown[] = []

  async keep(what: unknown): Promise<number> {
    if (what === 'fail') throw new Error('no room')
    await sleep(what === 'wait' ? 10_000_000 : 100)
    return this.kept.push(what)
  }
}

const OPTIONS: PlayOptions<Notes> = { service: () => new Notes(), call: (notes, what) => notes.keep(what) }

function scenario(...steps: Scenario['steps']): Scenario {
  return { seed: 1, members: 2, settings: { profile: 'local' }, steps }
}

describe('a step `call`', () => {
  it('has a client ask for something, and what came of it can be compared in the end, while time passes', async () => {
    let seen: readonly Called[] = []
    const { outcome } = await play(scenario(
      { atMs: 1000, do: 'call', host: 'm0', with: 'a' }, { atMs: 1050, do: 'call', host: 'm0', with: { b: [1] } }, { atMs: 1100, do: 'call', host: 'm1', with: 'fail' },
      { atMs: 2000, do: 'crash', host: 'm1' }, { atMs: 2000, do: 'call', host: 'm1', with: 'nobody there' },
    ), {
      ...OPTIONS,
      finally: {
        'all that was confirmed is there': async (sim, calls) => {
          seen = calls
          const kept = await sim.call('m0', async (notes) => (await notes.keep('last'), notes.kept))
          return calls.filter(({ answer }) => answer !== undefined).every((call) => kept.includes(call.with))
        },
      },
    })
    expect(outcome).toEqual({ ok: true })
    expect(seen).toEqual([
      { atMs: 1000, host: 'm0', with: 'a', answer: 1 }, { atMs: 1050, host: 'm0', with: { b: [1] }, answer: 2 },
      { atMs: 1100, host: 'm1', with: 'fail', error: new Error('no room') },
      { atMs: 2000, host: 'm1', with: 'nobody there', error: expect.objectContaining({ code: 'SIMULATION_STATE' }) },
    ])
  })

  it('is drawn, told in a sentence, written to a file and read again, and goes when it does not matter', async () => {
    const drawn = drawScenario(3, { membersAtMost: 3, profiles: ['local'], lengthAtMostMs: 5_000, faults: [], calls: ['a', 'b'] })
    const without = drawScenario(3, { membersAtMost: 3, profiles: ['local'], lengthAtMostMs: 5_000, faults: [], calls: [] })
    expect(drawn.steps.filter((step) => step.do !== 'call')).toEqual(without.steps)
    expect(describeScenario(drawn)).toMatch(/^At .* s, m\d is called with "[ab]"\.$/m)
    expect(parseScenario(scenarioText(drawn))).toEqual(drawn)

    const options: PlayOptions<Notes> = { ...OPTIONS, finally: { 'nobody says b': (_sim, calls) => calls.every((call) => call.with !== 'b') } }
    const { outcome } = await play(drawn, options)
    if (outcome.ok) return expect.fail('it should have failed')
    expect(outcome).toMatchObject({ kind: 'safety', checker: 'nobody says b', message: expect.stringMatching(/^final check failed: nobody says b\nSeed 3, at /) })
    const { scenario: smallest } = await shrink(drawn, failsLike(outcome, options))
    expect(smallest.steps).toEqual([{ atMs: 0, do: 'call', host: 'm0', with: 'b' }])
  })

  it('that never settles is a failure, with or without a final condition', async () => {
    const stuck = scenario({ atMs: 1000, do: 'call', host: 'm0', with: 'wait' })
    for (const options of [OPTIONS, { ...OPTIONS, finally: { 'any time': () => true } }]) {
      expect((await play(stuck, options)).outcome).toMatchObject({
        kind: 'liveness', message: expect.stringMatching(/the call of m0 with "wait", made at 1000 ms, has not settled.*\n.*give it a timeout/),
      })
    }
  })
})

it('A condition holds if it returns true or nothing, as in checkProperty, and fails if it returns false or throws', async () => {
  const outcomeOf = async (test: () => boolean | void) =>
    Promise.all([{ finally: { test } }, { invariants: { test } }].map(async (options) => (await play(scenario(), options)).outcome))
  for (const test of [() => true, () => expect(1).toBe(1)]) expect(await outcomeOf(test)).toEqual([{ ok: true }, { ok: true }])
  const failure = { kind: 'safety', checker: 'test' }
  for (const test of [() => false, () => expect(1).toBe(2)]) expect(await outcomeOf(test)).toMatchObject([failure, failure])
})

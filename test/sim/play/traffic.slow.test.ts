import { describe, expect, it } from 'vitest'
import {
  describeScenario,
  parseScenario,
  play,
  type Scenario,
  scenarioText,
  shrink,
  type Simulation,
  type Step,
} from '../../../sim/index.ts'

const send: Step = { atMs: 1000, do: 'send', host: 'm0', to: 'm1', count: 20, bytes: 3000 }
const steps: Step[] = [
  send,
  { atMs: 1000, do: 'ask', host: 'm0', to: 'm1', count: 1, bytes: 50_000 },
  { atMs: 1000, do: 'publish', host: 'm0', count: 30, bytes: 2000 },
  { atMs: 1000, do: 'broadcasts', host: 'm0', count: 5, bytes: 850 },
]
const scenario: Scenario = { seed: 1, members: 3, warm: true, steps }

async function waiversOf(fields: Partial<Scenario>) {
  let sim: Simulation | undefined
  expect((await play({ ...scenario, ...fields }, { onSimulation: (made) => void (sim = made) })).outcome).toEqual({
    ok: true,
  })
  return sim?.checks?.waivers
}

describe('Steps with numbered messages', () => {
  it.each([false, true])('need no waiver under loss, duplication and reordering (encrypted: %s)', async (sealed) => {
    const network = { loss: 0.05, duplication: 0.1, reordering: { chance: 0.2, byMs: 20 } }
    expect(await waiversOf({ sealed, network, steps: [...steps, { atMs: 5000, do: 'heal' }] })).toEqual({})
  })

  it('count waivers when the sender crashes mid-burst', async () => {
    expect(await waiversOf({ steps: [...steps, { atMs: 1000, do: 'crash', host: 'm0' }] })).toMatchObject({
      delivery: 1,
      topics: 2,
    })
  })

  it('are invisible to a service', async () => {
    const seen: unknown[] = []
    const { outcome } = await play(scenario, {
      service: ({ cluster }) => cluster.on('message', (message) => seen.push(message)),
    })
    expect([outcome, seen]).toEqual([{ ok: true }, []])
  })

  it.each([{ readMessage: () => 0 }, { observe: true }])('raise no false alarm with %o', async (own) => {
    for (const special of ['m0', 'm1']) {
      expect((await play(scenario, { options: (host) => (host === special ? own : {}) })).outcome).toEqual({ ok: true })
    }
  })

  it('are stored, described and validated', () => {
    expect(parseScenario(scenarioText(scenario))).toEqual(scenario)
    expect(describeScenario(scenario)).toMatch(
      /sends m1 20 messages of 3000 bytes.*1 request of.*publishes 30.*broadcasts 5/s,
    )
    const parsing = (fields: object) => () => parseScenario({ ...scenario, steps: [{ ...send, ...fields }] })
    expect(parsing({ to: 'm0' })).toThrow('to must differ from host')
    expect(parsing({ to: 'm9' })).toThrow('to must be the name of a host that exists')
    expect(parsing({ count: 100, bytes: 1e6 })).toThrow('count must be at most 67')
  })

  it('shrink in count and size', async () => {
    const shrunk = await shrink(scenario, (candidate) =>
      candidate.steps.some((step) => step.do === 'send' && step.bytes >= 1000),
    )
    expect(shrunk.scenario).toMatchObject({ members: 2, steps: [{ do: 'send', count: 1, bytes: 1000 }] })
  })
})

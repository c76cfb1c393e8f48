import { describe, expect, it } from 'vitest'
import { checkProperty, describeScenario, drawScenario, play, shrink } from '../../../sim/index.ts'
import { endMs } from '../../../sim/scenario/scenario.ts'
import { answersNode } from '../node/hosts.ts'

answersNode()

async function callsOf(scenario, call) {
  let all
  const { outcome } = await play(scenario, {
    service() {},
    call,
    finally: { seen: (_sim, calls) => void (all = calls) },
  })
  expect(outcome).toEqual({ ok: true })
  return all
}

describe('Clients', () => {
  it.each([2, 50])('keep %i calls in flight until the faults end', async (count) => {
    let open = 0
    const seen = new Set()
    const call = async () => {
      seen.add(++open)
      await new Promise((resolve) => setTimeout(resolve, 500))
      open--
    }
    const scenario = { seed: 1, members: 3, clients: { count, calls: ['a', 'b'] }, steps: [{ atMs: 4900, do: 'heal' }] }
    const calls = await callsOf(scenario, call)
    expect([Math.max(...seen), calls.length]).toEqual([count, 10 * count])
    expect(new Set(calls.map((one) => one.with))).toEqual(new Set(['a', 'b']))
  })

  it('go on with the other hosts while one is paused and one is down', async () => {
    const steps = [
      { atMs: 500, do: 'crash', host: 'm2' },
      { atMs: 500, do: 'pause', host: 'm0', forMs: 10_000 },
    ]
    const calls = await callsOf({ seed: 1, members: 3, clients: { count: 3, calls: [1] }, steps }, () => 'done')
    const late = calls.filter(({ atMs }) => atMs > 5000 && atMs < 10_000)
    expect(late.length).toBeGreaterThan(20)
    expect(new Set(late.map(({ host }) => host))).toEqual(new Set(['m1']))
  })

  it('are shrunk to the fewest, and to the payloads that matter', async () => {
    const scenario = drawScenario(1, { clients: 8, calls: ['read', 'write'], membersAtMost: 3 })
    const shrunk = await shrink(scenario, ({ clients }) => clients?.count >= 2 && clients.calls.includes('write'))
    expect(describeScenario(shrunk.scenario)).toContain('; 2 clients keep calling with "write";')
  })

  it('need calls', async () => {
    expect(() => drawScenario(1, { clients: 2 })).toThrow('clients needs calls')
    await expect(checkProperty({ clients: 2 })).rejects.toThrow('clients needs call and calls')
  })
})

it('Without clients, most calls are within two seconds of where a fault begins or ends', () => {
  const distances = Array.from({ length: 50 }, (_, seed) => {
    const { steps } = drawScenario(seed, { calls: [1, 2], faults: ['pause'], profiles: ['lan'], membersAtMost: 4 })
    const edges = steps.filter((step) => step.do !== 'call').flatMap((step) => [step.atMs, endMs({ steps: [step] })])
    return steps
      .filter((step) => step.do === 'call')
      .map(({ atMs }) => Math.min(...edges.map((ms) => Math.abs(ms - atMs))))
  }).flat()
  expect(distances.filter((ms) => ms <= 2000).length / distances.length).toBeGreaterThan(0.6)
})

import { expect, it } from 'vitest'
import { describeScenario, parseScenario, play, type Scenario, scenarioText } from '../../../sim/index.ts'

const lease = { voters: 3, leaseMs: 2000 }
const SCENARIO: Scenario = {
  seed: 1,
  members: 3,
  warm: true,
  steps: [
    { atMs: 0, do: 'call', host: 'm0', with: 'acquire', lease },
    { atMs: 3000, do: 'call', host: 'm1', with: 'acquire', lease },
    { atMs: 4000, do: 'call', host: 'm0', with: 'release', lease },
    { atMs: 5000, do: 'pause', host: 'm2', forMs: 1000, suspend: true },
  ],
}

it('Lease steps move the lease without the option call, and a suspend stops the monotonic clock', async () => {
  const tokens: (number | undefined)[] = []
  let behindMs = 0
  const { outcome } = await play(SCENARIO, {
    call: () => tokens.push(NaN),
    onSimulation(sim) {
      const read = (host: string): void =>
        sim.tell(host, (cluster) => {
          tokens.push(cluster.lease('rollcall-sim-3-2000', { voters: ['m0', 'm1', 'm2'], leaseMs: 2000 }).token)
        })
      const clockOf = (index: number): number => sim.checks?.lives[index]?.now() ?? NaN
      sim.at(3500, () => read('m0'))
      sim.at(4500, () => read('m1'))
      sim.at(4900, () => (behindMs -= clockOf(0) - clockOf(2)))
      sim.at(7000, () => (behindMs += clockOf(0) - clockOf(2)))
    },
  })
  expect(outcome).toEqual({ ok: true })
  expect(tokens).toHaveLength(2)
  expect(tokens[1]).toBeGreaterThan(tokens[0] ?? Infinity)
  expect(behindMs).toBeCloseTo(1000)
})

it('Lease steps and suspends survive a file, and are described', () => {
  expect(parseScenario(scenarioText(SCENARIO))).toEqual(SCENARIO)
  expect(describeScenario(SCENARIO).split('\n').slice(2)).toEqual([
    'At 3 s, m1 competes for a lease of 2 s with 3 voters.',
    'At 4 s, m0 releases a lease of 2 s with 3 voters.',
    'At 5 s, m2 is suspended for 1 s.',
  ])
})

it.each([
  [{ with: 'renew' }, 'steps[0].with must be "acquire" or "release"'],
  [{ lease: { ...lease, voters: 16 } }, 'steps[0].lease.voters must be'],
  [{ lease: { ...lease, leaseMs: 100 } }, 'steps[0].lease.leaseMs must be'],
])('A lease step with %j is rejected', (wrong, text) => {
  expect(() => parseScenario({ ...SCENARIO, steps: [{ ...SCENARIO.steps[0], ...wrong }] })).toThrow(text)
})

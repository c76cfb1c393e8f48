import { expect, it } from 'vitest'
import { describeScenario, parseScenario, play } from '../../../sim/index.ts'

const vanish = { atMs: 3001, do: 'vanish', host: 'm2' }
const upon = { event: 'leave', delayMs: 37, withinMs: 20_000 }
const call = { atMs: 3000, do: 'call', host: 'm1', with: 1, upon }

/** Whoever sees a member leave tells m0. Returns when m1 saw that, when calls were made, and who ran in the end. */
async function played(...steps) {
  const seen = { leavesMs: [], callsMs: [], running: [] }
  const { outcome } = await play(
    { seed: 1, members: 3, steps },
    {
      service: ({ name, cluster }) => void cluster.on('leave', () => name === 'm1' && cluster.send('m0', 'gone')),
      call: () => true,
      onSimulation: (sim) => sim.on('leave', (host) => host === 'm1' && seen.leavesMs.push(sim.now)),
      finally: {
        record(sim, calls) {
          Object.assign(seen, { callsMs: calls.map(({ atMs }) => atMs), running: sim.running })
          return true
        },
      },
    },
  )
  expect(outcome).toEqual({ ok: true })
  return seen
}

it('A step follows the event on its host by its delay, once', async () => {
  const { leavesMs, callsMs } = await played(call, vanish, { atMs: 20_000, do: 'leave', host: 'm0' })
  expect([leavesMs.length, callsMs]).toEqual([2, [leavesMs[0] + 37]])
})

it.each([{ withinMs: 100 }, { event: 'join' }])('A step is skipped if its event does not come: %o', async (other) => {
  expect((await played({ ...call, upon: { ...upon, ...other } }, vanish)).callsMs).toEqual([])
})

it('A step follows an event about its host', async () => {
  expect((await played(vanish, { ...vanish, do: 'restart', upon })).running).toEqual(['m0', 'm1', 'm2'])
})

it("A step can wait for what the event's handler does", async () => {
  const after = { moment: 'send', count: 1, withinMs: 50 }
  const crash = { atMs: 3000, do: 'crash', host: 'm1', upon: { ...upon, delayMs: 0 }, after }
  expect((await played(crash, vanish)).running).toEqual(['m0'])
})

it('A trigger is described and validated', () => {
  const scenario = (trigger) => ({
    seed: 1,
    members: 3,
    steps: [{ atMs: 3000, do: 'leave', host: 'm1', upon: trigger }],
  })
  expect(describeScenario(scenario(upon))).toContain(
    '37 ms after the first leave event on or about m1 between 3 s and 23 s, m1 leaves.',
  )
  expect(() => parseScenario(scenario({ ...upon, event: 'exit' }))).toThrow('steps[0].upon.event must be')
})

import { expect, it } from 'vitest'
import { investigate } from '../../../sim/search/investigate.ts'
import { localReplayer } from '../../../sim/search/replayer.ts'

it('does not wait ten minutes for a smaller scenario whose call never settles', async () => {
  const runs = []
  const replayer = localReplayer({
    onSimulation: (sim) => void runs.push(sim),
    service: ({ cluster }) => ({ peerLeaves: new Promise((resolve) => cluster.on('leave', resolve)) }),
    call: ({ peerLeaves }) => peerLeaves,
    finally: { 'no call was made': (_sim, calls) => calls.length === 0 },
  })
  const steps = [
    { atMs: 1234, do: 'call', host: 'm0', with: 'wait' },
    { atMs: 2345, do: 'leave', host: 'm1' },
  ]
  const found = await replayer.play({ seed: 1, members: 2, steps })

  const { smallest, difference } = await investigate(found, replayer, { shrinkRuns: 3, isAllowed: () => true })

  expect(difference).toBeUndefined()
  expect(smallest.scenario.steps.map((step) => step.do)).toEqual(['call', 'leave'])
  const longestMs = Math.max(...runs.map(({ now }) => now))
  expect(longestMs).toBeGreaterThan(found.outcome.atMs)
  expect(longestMs).toBeLessThan(3 * found.outcome.atMs)
})

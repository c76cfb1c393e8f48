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

/** Its trace has a counter that outlives a run, as the random masks of a WebSocket client do. */
async function investigateWithCounter(fails) {
  let count = 0
  const replayer = localReplayer({
    service: (host) => ({ log: (text) => host.log(text) }),
    call: ({ log }) => log(`call ${++count}`),
    finally: { planted: (_sim, calls) => !fails(calls, count) },
  })
  const steps = ['a', 'b', 'c'].map((payload, index) => ({
    atMs: 137 * (index + 1),
    do: 'call',
    host: 'm0',
    with: payload,
  }))
  const found = await replayer.play({ seed: 1, members: 1, steps })
  return investigate(found, replayer, { shrinkRuns: 10, isAllowed: () => true })
}

it('shrinks a failure that recurs with another trace, and says that it differs', async () => {
  const { smallest, original, difference } = await investigateWithCounter((calls) =>
    calls.some((call) => call.with === 'b'),
  )
  expect(smallest.scenario.steps).toMatchObject([{ with: 'b' }])
  expect(original.steps).toHaveLength(3)
  expect(difference).toContain('failed too, but with another trace')
})

it('keeps that notice if the smallest scenario repeats exactly', async () => {
  const { smallest, difference } = await investigateWithCounter(() => true)
  expect(smallest.scenario.steps).toEqual([])
  expect(difference).toContain('failed too, but with another trace')
})

it('does not shrink a failure that does not recur', async () => {
  expect(await investigateWithCounter((_calls, count) => count === 3)).toMatchObject({
    shrinkRuns: 0,
    difference: expect.stringContaining('a second run passed'),
  })
})

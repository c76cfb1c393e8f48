/** Avoiding a flaky peer must not queue the others up to the timeout, and long calls alone must not bring it back. */
import { describe, expect, it } from 'vitest'
import { PEERS, trafficWorld, withRetry } from './world.ts'

const noRetry = () => ({})
const mixed = (index) => ({ retry: index % 7 < 4 })

/** The first of three peers fails every third call. `msOf` gets the call, and how many its peer has had. */
async function playFlaky(msOf, optionsOf, poolOptions = { timeoutMs: 2000 }) {
  const { play, reply } = await trafficWorld(3, poolOptions)
  const counts = {}
  const serve = (peer, call) => {
    const count = (counts[peer] = (counts[peer] ?? 0) + 1)
    return reply(msOf(call, count), Number(peer === PEERS[0] && count % 3 === 0))
  }
  const all = await play({ perSecond: 20, forMs: 60_000 }, serve, optionsOf)
  return { early: all.between(20_000, 30_000).shares()[0], late: all.between(35_000).shares()[0], lost: all.lost }
}

// Less than twice as long, so only the timeout makes this an overload.
const rising = ({ atMs }) => (atMs < 30_013 ? 700 : 1100)
const spread = (_, count) => [650, 1150, 700, 900][count % 4]

describe('A flaky peer', () => {
  it.each([
    ['all calls are retried', withRetry, undefined],
    ['some calls are retried', mixed, undefined],
    ['each call has its own timeout', (index) => ({ ...mixed(index), timeoutMs: 2000 }), {}],
  ])('returns before queues at the others reach the timeout, if %s', async (_, optionsOf, poolOptions) => {
    const { early, late } = await playFlaky(rising, optionsOf, poolOptions)
    expect(early).toBeLessThan(0.2)
    expect(late).toBeGreaterThan(0.3)
  })

  it('keeps its calls if they are near the timeout, and retries mask its failures', async () => {
    const { late, lost } = await playFlaky(spread, withRetry)
    expect(late).toBeGreaterThan(0.3)
    expect(lost).toBe(0)
  })

  it.each([
    ['no retry could sustain an overload', rising, noRetry],
    ['queues stay far from the timeout', rising, (index) => ({ ...mixed(index), timeoutMs: 5000 })],
    ['long calls are not retried', spread, noRetry],
    ['only some long calls are retried', spread, mixed],
    ['long calls are no longer retried', spread, (index) => ({ retry: index < 300 })],
    ['only a long tail is near the timeout', (_, count) => (count % 5 === 0 ? 1300 : 300), withRetry],
    ['all peers stall once', ({ atMs }) => (atMs < 30_013 ? 100 : Math.max(100, 31_400 - atMs)), mixed],
  ])('is still avoided if %s', async (_, msOf, optionsOf) => {
    expect((await playFlaky(msOf, optionsOf)).late).toBeLessThan(0.2)
  })
})

/** Avoiding a flaky peer must not queue the others up to the timeout, and that precaution must not lose calls. */
import { describe, expect, it } from 'vitest'
import { PEERS, trafficWorld, withRetry } from './world.ts'

/** The first of three peers fails every third call. `msOf` gets the call, and how many its peer has had. */
async function playFlaky(msOf, optionsOf, { poolOptions = { timeoutMs: 2000 }, isBad = (_call) => false } = {}) {
  const { play, reply, abortAfter } = await trafficWorld(3, poolOptions)
  const counts = {}
  const serve = (peer, call) => {
    const count = (counts[peer] = (counts[peer] ?? 0) + 1)
    return reply(msOf(call, count), Number(isBad(call) || (peer === PEERS[0] && count % 3 === 0)))
  }
  const all = await play({ perSecond: 15, forMs: 120_000 }, serve, (index) => optionsOf(index, abortAfter))
  const shareAt = (fromMs, toMs) => all.between(fromMs, toMs).shares()[0]
  return { shareAt, late: shareAt(90_000, 120_000), lost: all.lost }
}

// Less than twice as long, so only the timeout makes this an overload.
const rising = ({ atMs }) => (atMs < 30_013 ? 700 : 1100)
const spread = (_, count) => [650, 1150, 700, 900][count % 4]

describe('A flaky peer whose failures are masked by retries', () => {
  it.each([
    ['the pool', withRetry, undefined],
    ['the call', () => ({ retry: true, timeoutMs: 2000 }), {}],
  ])('returns before queues at the others reach the timeout of %s', async (_, optionsOf, poolOptions) => {
    const { shareAt, lost } = await playFlaky(rising, optionsOf, { poolOptions })
    expect(shareAt(20_000, 30_000)).toBeLessThan(0.2)
    expect(shareAt(35_000, 45_000)).toBeGreaterThan(0.3)
    expect(lost).toBe(0)
  })

  it('keeps its long calls although some requests fail at every peer', async () => {
    const { late } = await playFlaky(spread, withRetry, { isBad: ({ index }) => index % 97 === 96 })
    expect(late).toBeGreaterThan(0.3)
  })

  it('keeps its long calls although callers cancel some', async () => {
    const optionsOf = (index, abortAfter) => ({ retry: true, signal: index % 41 === 40 ? abortAfter(13) : undefined })
    expect((await playFlaky(spread, optionsOf)).late).toBeGreaterThan(0.3)
  })

  it('is avoided if only a long tail is near the timeout', async () => {
    expect((await playFlaky((_, count) => (count % 5 === 0 ? 1300 : 300), withRetry)).late).toBeLessThan(0.2)
  })
})

describe('A flaky peer that loses long calls', () => {
  it.each([
    ['they are not retried', () => ({})],
    ['only some are retried', (index) => ({ retry: index % 7 < 4 })],
    ['they are no longer retried', (index) => ({ retry: index < 300 })],
    ['its last loss was over a minute ago', (index) => ({ retry: index > 100 })],
    ['their retries miss a deadline', (_, abortAfter) => ({ retry: true, signal: abortAfter(1250) })],
  ])('is avoided if %s', async (_, optionsOf) => {
    expect((await playFlaky(spread, optionsOf)).late).toBeLessThan(0.2)
  })

  it('is avoided if their retries reach other flaky peers', async () => {
    const { play, reply, random } = await trafficWorld(9, { timeoutMs: 2000 })
    const isFlaky = (peer) => PEERS.indexOf(peer) < 4
    const serve = (peer, { index }) => reply(700 + 600 * random(), Number(isFlaky(peer) && index % 5 === 0))
    const retryOnce = (_, retries = 0) => ({ retry: () => retries++ === 0 })
    const late = (await play({ perSecond: 30, forMs: 180_000 }, serve, retryOnce)).between(120_000)
    expect(late.where(({ peer }) => isFlaky(peer)).calls.length / late.calls.length).toBeLessThan(0.3)
  })
})

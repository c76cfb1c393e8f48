/** Which peer a pool chooses. */
import { describe, expect, it } from 'vitest'
import { ownersOf } from '../../../src/index.ts'
import { CALLER, coded, never, PEERS, poolWorld } from './world.ts'

const [A, B, C, D] = PEERS
const STEADY = { perSecond: 100, forMs: 4000 }

describe('Without a key', () => {
  it.each([2, 50])('%i peers take turns, and the caller is none of them', async (size) => {
    const { run } = await poolWorld(size)
    const chosen: string[] = []
    for (let call = 0; call < 2 * size; call++) chosen.push(await run((peer) => peer))
    expect(chosen.slice(0, size).toSorted()).toEqual(PEERS.slice(0, size).toSorted())
    expect(chosen.slice(size)).toEqual(chosen.slice(0, size))
  })

  it('callers that start together do not all begin with the same peer', async () => {
    const { sim } = await poolWorld(20)
    const first = sim.hosts.map((host) =>
      sim
        .cluster(host)
        .pool({ endpoint: ({ name }) => name })
        .run((peer) => peer),
    )
    expect(new Set(await sim.settle(Promise.all(first))).size).toBeGreaterThan(5)
  })

  it.each([1, 10])('a canary gets its hundredth, with about %i open calls of unequal length', async (open) => {
    const { load, sleep } = await poolWorld(4, { weight: ({ name }) => (name === D ? 1 : 33) })
    const call = (peer, _, index) => sleep(open * (0.2 + ((index * 7919) % 100) / 62), peer)
    const { shareOf } = await load({ perSecond: 1000, forMs: 3000 }, call)
    expect(shareOf(D)).toSatisfy((share) => share > 0.005 && share < 0.02)
  })

  it('a new weight applies at once, and 0 leaves a peer out', async () => {
    const { sim, load } = await poolWorld(3, { weight: ({ metadata }) => metadata.weight }, () => ({
      metadata: { weight: 1 },
    }))
    await sim.settle(
      Promise.all([sim.cluster(A).setMetadata({ weight: 0 }), sim.cluster(B).setMetadata({ weight: 3 })]),
    )
    const { shareOf } = await load(STEADY, (peer) => peer)
    expect([A, B, C].map(shareOf)).toEqual([0, expect.closeTo(0.75, 1), expect.closeTo(0.25, 1)])
  })

  it('a slow peer is passed over before any call has failed', async () => {
    const { load, sleep } = await poolWorld(4)
    const { shareOf, failed } = await load(STEADY, (peer) => sleep(peer === A ? 2000 : 10, peer))
    expect([shareOf(A) < 0.02, failed]).toEqual([true, 0])
  })
})

describe('The order of a retry', () => {
  it('is that of suspectsLast, with peers that are set aside last', async () => {
    const { sim, cluster, run, stats } = await poolWorld(5, {
      endpoint: ({ name }) => (name === PEERS[4] ? undefined : name),
    })
    sim.cut([CALLER], [B], { both: true })
    void cluster.probe(B)
    await sim.runUntil(() => cluster.member(B).indirect === true)
    sim.pause(C, 2500)
    void cluster.probe(C)
    await sim.runUntil(() => cluster.member(C).state === 'suspect')
    while (stats().setAside === 0) await run((peer) => (peer === A ? Promise.reject(coded('EPIPE')) : peer))

    const tried = []
    await run((peer) => Promise.reject(tried.push(peer)), { retry: true })
    expect(tried).toEqual([D, B, C])
  })
})

describe('With a key', () => {
  const weight = ({ metadata }) => metadata.weight

  it.each([2, 50])('calls follow ownersOf among %i peers, with their weights', async (size) => {
    const { cluster, run } = await poolWorld(size, { weight })
    for (const key of ['user-42', 7, 2n ** 70n]) {
      const tried = []
      await run((peer) => Promise.reject(tried.push(peer)), { key, retry: true })
      expect(tried).toEqual(ownersOf(cluster.peers(), key, { count: 3, weight }).map(({ name }) => name))
    }
  })

  it('calls move on after three failures in a row, and come back', async () => {
    const { sim, cluster, run } = await poolWorld(5)
    const [first, second] = ownersOf(cluster.peers(), 'user-42', { count: 2 }).map(({ name }) => name)
    const ask = (broken?) =>
      run((peer) => (peer === broken ? Promise.reject(coded('EPIPE')) : peer), { key: 'user-42', retry: true })
    const got = [
      await ask(first),
      await ask(first),
      await ask(),
      await ask(first),
      await ask(first),
      await ask(first),
      await ask(),
    ]
    await sim.run(5000)
    expect([...got, await ask(), await ask()]).toEqual([
      second,
      second,
      first,
      second,
      second,
      second,
      second,
      first,
      first,
    ])
  })

  it.each([
    [100, 0],
    [10, 0.03],
  ])('an application error in one call of %i moves few keys', async (every, most) => {
    const { cluster, load, warnings } = await poolWorld(4)
    let moved = 0
    const call = (peer, _, key) => {
      if (peer !== ownersOf(cluster.peers(), key)[0].name) moved++
      if (key % every === 7) throw coded('400')
    }
    await load({ perSecond: 100, forMs: 20_000 }, call, (key) => ({ key }))
    expect([moved / 2000 <= most, warnings.length <= 100 * most]).toEqual([true, true])
  })

  it('one reset that fails many open calls moves no key', async () => {
    const { sim, pool, sleep, stats } = await poolWorld(4)
    const reset = sleep(50).then(() => Promise.reject(coded('ECONNRESET')))
    await sim.settle(Promise.allSettled(Array.from({ length: 20 }, () => pool.run(() => reset, { key: 'a' }))))
    expect(stats()).toMatchObject({ failures: 20, setAside: 0 })
  })

  it("a hung owner loses its keys although only the caller's deadlines expire", async () => {
    const { sim, load, sleep } = await poolWorld(4)
    function deadline(ms) {
      const controller = new AbortController()
      sim.at(sim.now + ms, () => controller.abort(new DOMException('too late', 'TimeoutError')))
      return controller.signal
    }
    const call = (peer) => (peer === A ? never() : sleep(5, peer))
    const { failed } = await load({ perSecond: 40, forMs: 30_000 }, call, (key) => ({ key, signal: deadline(300) }))
    expect(failed).toBeLessThan(30)
  })
})

it.each([
  ['has no peer', 0, /lists no peer/],
  ['leaves all out', 3, /leave out all 3 peers/],
])('A pool that %s rejects at once, and says why', async (_, peers, why) => {
  const { pool } = await poolWorld(peers, { endpoint: () => undefined })
  await expect(pool.run(never)).rejects.toMatchObject({
    code: 'ROLLCALL_NO_MEMBER',
    message: expect.stringMatching(why),
  })
})

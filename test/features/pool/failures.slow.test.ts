/** What failed calls do to a peer, and which calls are repeated. */
import { describe, expect, it } from 'vitest'
import { prometheusText } from '../../../src/index.ts'
import { CALLER, coded, never, PEERS, poolWorld } from './world.ts'

const [A, B] = PEERS
const fail = (code = 'ECONNRESET') => Promise.reject(coded(code))

describe.each([
  ['inline', {}],
  ['with the thread', { thread: true }],
  ['at an observer', { observe: true }],
  ['under wan', { profile: 'wan' }],
])('A peer whose service hangs for 20 s, %s,', (_, more) => {
  it('costs a few calls and one warning, and is used again', async () => {
    const members = (host) => (host === CALLER || 'profile' in more ? more : {})
    const { load, sleep, warnings, stats } = await poolWorld(4, { timeoutMs: 2000 }, members)
    const broken = await load({ perSecond: 40, forMs: 20_000 }, (peer) => (peer === A ? never() : sleep(10, peer)))
    expect(broken.failed).toBeLessThanOrEqual(5)
    expect(warnings).toMatchObject([
      {
        code: 'ROLLCALL_SEND',
        message: expect.stringContaining(`"${A}" at ${A}`),
        cause: { code: 'ROLLCALL_TIMEOUT' },
      },
    ])
    await load({ perSecond: 40, forMs: 15_000 }, (peer) => sleep(10, peer))
    const repaired = await load({ perSecond: 40, forMs: 2000 }, (peer) => sleep(10, peer))
    expect([repaired.shareOf(A), stats().setAside]).toEqual([0.25, 0])
  })
})

describe('A peer that is set aside', () => {
  it('gets one trial call at a time, with backoff', async () => {
    const { sim, load } = await poolWorld(4)
    const times = []
    await load({ perSecond: 20, forMs: 100_000 }, (peer) => (peer === A ? fail(String(times.push(sim.now))) : peer))
    const pauses = times.slice(3).map((at, index) => Math.floor((at - times[index + 2]) / 1000))
    expect(pauses).toEqual([1, 2, 4, 8, 16, 30, 30])
  })

  it.each([
    ['rejects', fail],
    ['returns false', () => false],
    ['hangs', never],
  ])('gets no call while its check %s, and only such a peer is checked', async (_, failingCheck) => {
    const checked = new Set()
    let isBroken = true
    const check = (peer, { member }) => (checked.add(`${peer} ${member.name}`), isBroken ? failingCheck() : undefined)
    const { load } = await poolWorld(4, { check, timeoutMs: 2000 })
    const call = (peer) => (peer === A && isBroken ? fail() : peer)
    expect((await load({ perSecond: 20, forMs: 40_000 }, call)).failed).toBe(3)
    isBroken = false
    await load({ perSecond: 20, forMs: 3500 }, call)
    expect([(await load({ perSecond: 20, forMs: 1000 }, call)).shareOf(A), [...checked]]).toEqual([0.25, [`${A} ${A}`]])
  })

  it('gets another trial if the first never ends, or its caller gives up', async () => {
    const { sim, pool, run, stats } = await poolWorld(2, { timeoutMs: Infinity })
    const key = 'user-42'
    const owner = await run((peer) => peer, { key })
    for (let call = 0; call < 3; call++) await run(() => fail(), { key })
    await sim.run(1001)
    const caller = new AbortController()
    const abandoned = run(() => (caller.abort(), never()), { key, signal: caller.signal })
    expect(await abandoned).toMatchObject({ name: 'AbortError' })
    void pool.run(never, { key })
    expect(await run((peer) => peer, { key })).not.toBe(owner)
    await sim.run(30_001)
    expect([await run((peer) => peer, { key }), stats().setAside]).toEqual([owner, 0])
  })

  it('is still used if there is no other, and its first success counts', async () => {
    const { run, stats } = await poolWorld(1)
    for (let call = 0; call < 10; call++) await run(() => fail())
    expect([stats().setAside, await run((peer) => peer), stats().setAside]).toEqual([1, A, 0])
  })

  it('is probed, so that a stateful firewall gets its mark', async () => {
    const { sim, cluster, load } = await poolWorld(3)
    sim.cut([CALLER], [A], { stateful: true })
    await load({ perSecond: 20, forMs: 10_000 }, (peer) => (sim.reaches(CALLER, peer) ? peer : fail()))
    expect(cluster.member(A).indirect).toBe(true)
  })

  it('causes no warning while its member is silent too', async () => {
    const { sim, load, warnings } = await poolWorld(3)
    sim.vanish(A)
    await load({ perSecond: 20, forMs: 10_000 }, (peer) => (peer === A ? fail() : peer))
    expect(warnings).toEqual([])
  })

  it("is named without its endpoint's password", async () => {
    const { sim, run, warnings } = await poolWorld(1, { endpoint: ({ host }) => `redis://app:hunter2@${host}:6379` })
    const { message } = await run(never)
    await sim.run(100)
    expect([message, warnings[0].message]).toEqual(Array(2).fill(expect.stringContaining(' at redis://10.0.0.2:6379 ')))
  })
})

describe('No peer is blamed for', () => {
  it.each([
    ['throws', fail, 0],
    ['hangs', never, 1],
  ])('a request that %s everywhere, apart from a first timeout', async (_, call, setAside) => {
    const { pool, sim, stats } = await poolWorld(4, { timeoutMs: 200 })
    await sim.settle(pool.run(() => call(), { retry: true }).catch(() => {}))
    expect(stats()).toEqual({ calls: 1, failures: 3, retries: 2, setAside })
  })

  it("a caller's abort", async () => {
    const { run, stats } = await poolWorld(1)
    for (let call = 0; call < 5; call++) {
      const caller = new AbortController()
      let own
      const result = await run((_, { signal }) => ((own = signal), caller.abort('enough'), never()), {
        signal: caller.signal,
        retry: true,
      })
      expect([result, own.reason]).toEqual(['enough', 'enough'])
    }
    expect(stats()).toMatchObject({ failures: 0, retries: 0 })
  })

  it("this process's stall, in which the replies have arrived", async () => {
    const { sim, pool, sleep, stats } = await poolWorld(4, { timeoutMs: 500 })
    const calls = Array.from({ length: 8 }, () => pool.run(() => sleep(3020, 'reply')))
    sim.pause(CALLER, 3000)
    expect([await sim.settle(Promise.all(calls)), stats().failures]).toEqual([Array(8).fill('reply'), 0])
  })

  it("this process's stall, after which the caller's own timers expire", async () => {
    const { sim, pool, sleep, stats } = await poolWorld(1)
    const caller = new AbortController()
    const calls = [
      pool.run(() => sleep(3001).then(() => fail('ETIMEDOUT'))),
      pool.run(never, { signal: caller.signal }),
    ]
    sim.pause(CALLER, 3000)
    sim.at(sim.now + 3001, () => caller.abort(new DOMException('too late', 'TimeoutError')))
    await sim.settle(Promise.allSettled(calls))
    expect(stats().failures).toBe(0)
  })
})

describe('A call', () => {
  const ifRefused = ({ code }) => code === 'ECONNREFUSED'

  it.each([
    ['ECONNREFUSED', undefined, 1],
    ['ECONNREFUSED', ifRefused, 3],
    ['ECONNRESET', ifRefused, 1],
    ['ECONNRESET', true, 3],
  ])('that fails with %s, and retry %s, runs on %i peers and gives the last error', async (code, retry, count) => {
    const { run } = await poolWorld(5)
    const errors = new Map()
    const thrown = await run((peer) => Promise.reject(errors.set(peer, coded(code)).get(peer)), { retry })
    expect(errors.size).toBe(count)
    expect(thrown).toBe([...errors.values()].at(-1))
  })

  it.each([
    ['throws', () => JSON.parse('{')],
    ['is async', async () => false],
  ])('is not repeated if retry() %s, and a warning says so', async (_, retry) => {
    const { run, stats, warnings } = await poolWorld(3)
    expect([await run(() => fail(), { retry }), stats().retries]).toMatchObject([{ code: 'ECONNRESET' }, 0])
    expect(warnings).toMatchObject([{ code: 'ROLLCALL_OPTIONS', message: expect.stringContaining('retry()') }])
  })

  it('is repeated about once in ten while all fail, and succeeds again afterwards', async () => {
    const { load, stats, warnings } = await poolWorld(4)
    await load(
      { perSecond: 1000, forMs: 5000 },
      () => fail(),
      () => ({ retry: true }),
    )
    expect(stats().retries / stats().calls).toBeCloseTo(0.12, 2)
    expect(warnings.filter(({ code }) => code === 'ROLLCALL_LIMIT')).toHaveLength(1)
    expect((await load({ perSecond: 100, forMs: 1000 }, (peer) => peer)).failed).toBe(0)
  })

  it('may take long if its timeout is Infinity', async () => {
    const { sim, pool, sleep } = await poolWorld(1, { timeoutMs: '2s' })
    const call = pool.run(() => sleep(90_000, 'done'), { timeoutMs: Infinity })
    expect(await sim.settle(call, { withinMs: 100_000 })).toBe('done')
  })

  it('is aborted by a removal only if it may be repeated, and then without the budget', async () => {
    const { sim, pool, sleep } = await poolWorld(2, { timeoutMs: Infinity })
    const key = await sim.settle(
      Promise.all([1, 2, 3, 4, 5, 6].map((one) => pool.run((peer) => peer === A && one, { key: one }))),
    )
    const call = (peer) => sleep(peer === A ? 20_000 : 1, peer)
    const retries = [false, () => false, ({ code }) => code === 'ROLLCALL_NO_MEMBER', ...Array(300).fill(true)]
    const calls = retries.map((retry) => pool.run(call, { key: key.find(Boolean), retry }))
    sim.crash(A)
    expect(await sim.settle(Promise.all(calls))).toEqual([A, A, ...Array(301).fill(B)])
  })

  it('finishes at a peer that leaves gracefully', async () => {
    const { sim, run, sleep } = await poolWorld(1)
    sim.at(sim.now + 100, () => sim.leave(A))
    expect(await run((peer) => sleep(3000, peer), { retry: true })).toBe(A)
  })

  it('is counted in the metrics', async () => {
    const { cluster, run } = await poolWorld(2, { timeoutMs: 100 })
    await run(never, { retry: true })
    expect(prometheusText(cluster.stats()).match(/^rollcall_pool_.*/gm)).toEqual([
      'rollcall_pool_calls_total 1',
      'rollcall_pool_failures_total 2',
      'rollcall_pool_retries_total 1',
      'rollcall_pool_set_aside 1',
      'rollcall_pool_rejected_total 1',
      'rollcall_pool_peers 2',
    ])
  })
})

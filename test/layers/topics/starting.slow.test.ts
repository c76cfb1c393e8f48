import { describe, expect, it } from 'vitest'
import { Town } from '../../cluster/virtual-clusters.ts'
import { ORDINARY_KEY, ordinaryOptions, podName } from '../../ordinary.ts'

const outcomeOf = (call) =>
  call.then(
    () => 'resolved',
    (error) => error,
  )

describe.each([false, true])('publish() during start(), with thread: %s,', (thread) => {
  /** The next worker of a reload waits for the port of the old one. */
  async function reload() {
    const town = new Town()
    const [cache, old] = await town.members(2, ordinaryOptions('cache'))
    const heard = []
    cache.topic('changes').subscribe((key) => heard.push(key))
    cache.topic('changes').on('gap', () => heard.push('gap'))
    const next = town.make('m1', { ...ordinaryOptions('m1'), seeds: cache.self.address, thread })
    const started = outcomeOf(next.start({ waitForPredecessorMs: 8000 }))
    await town.run(317)
    return { town, old, next, started, heard, topic: next.topic('changes') }
  }

  it('waits for the port, and sends what it was given, in order', async () => {
    const { town, old, next, started, heard, topic } = await reload()
    const own = []
    topic.subscribe((key) => own.push(key), { local: true })
    const data = { key: 1 }
    const calls = [outcomeOf(topic.publish(data)), outcomeOf(topic.publish({ key: 2 }))]
    data.key = 0
    // This test runs when the socket is bound, before the calls that have waited.
    const atBind = () => next.self.host !== '0.0.0.0' && calls.push(outcomeOf(topic.publish({ key: 3 }))) > 0
    void next.waitFor(atBind)
    await town.run(733)
    expect(own).toEqual([])
    await town.settled(old.leave())
    expect(await town.settled(started)).toBe('resolved')
    await town.run(2000)
    expect(await Promise.all(calls)).toEqual(['resolved', 'resolved', 'resolved'])
    expect(own).toEqual([{ key: 1 }, { key: 2 }, { key: 3 }])
    expect([own, ['gap']]).toContainEqual(heard)
  })

  it('rejects with the cause if the start fails', async () => {
    const { town, started, topic } = await reload()
    const error = await town.settled(outcomeOf(topic.publish(1)))
    expect(error).toMatchObject({ code: 'ROLLCALL_STATE', cause: { code: 'ROLLCALL_ADDRESS' } })
    expect(error.cause).toBe(await started)
  })

  it.each(['leave', 'close'])('rejects at %s()', async (end) => {
    const { town, next, topic } = await reload()
    const call = outcomeOf(topic.publish(1))
    await town.settled(next[end]())
    expect(await call).toMatchObject({ code: 'ROLLCALL_STATE' })
  })

  it('lets 16 MiB wait, and refuses only the excess', async () => {
    const { town, old, topic } = await reload()
    const calls = Array.from({ length: 17 }, () => outcomeOf(topic.publish(new Uint8Array(1_048_000))))
    expect(await calls.pop()).toMatchObject({
      code: 'ROLLCALL_STATE',
      message: expect.stringContaining('await start()'),
    })
    await town.settled(old.leave())
    expect(await town.settled(Promise.all(calls))).toEqual(Array(16).fill('resolved'))
  })

  it('rejects at once until a keys function has returned, and waits after that', async () => {
    const town = new Town()
    const outcomes = []
    const keys = async () => {
      await Promise.resolve()
      outcomes.push(await outcomeOf(cluster.topic('audit').publish('keys')))
      return [ORDINARY_KEY]
    }
    const cluster = town.make(podName(0), { keys, thread })
    await town.settled(cluster.start())
    expect(outcomes).toMatchObject([{ code: 'ROLLCALL_STATE' }])

    const next = town.make(podName(0), { keys: () => [ORDINARY_KEY], thread })
    void next.start({ waitForPredecessorMs: 8000 })
    await town.run(317)
    const call = outcomeOf(next.topic('audit').publish('late'))
    await town.settled(cluster.leave())
    expect(await town.settled(call)).toBe('resolved')
  })

  it('does not wait for the seeds', async () => {
    const town = new Town()
    const seeds = () =>
      cluster
        .topic('audit')
        .publish('seeds')
        .then(() => [])
    const cluster = town.make(podName(0), { seeds, thread })
    const started = cluster.start({ joinTimeoutMs: 1000 })
    expect(await town.settled(outcomeOf(cluster.topic('audit').publish(1)), 500)).toBe('resolved')
    await town.settled(started)
    expect(cluster.stats().topics.published).toBeGreaterThan(1)
  })
})

import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { sample } from '../full.ts'
import { KEYS } from '../features/topics/support.ts'

const VOTERS = ['m0', 'm1', 'm2']

const CALLS = {
  setMetadata: (cluster, count) => cluster.setMetadata({ count }),
  broadcast: (cluster, count) => cluster.broadcast(count),
  ask: (cluster, count) => cluster.ask('m1', count),
  askAll: async (cluster, count) => {
    for await (const answer of cluster.askAll(count)) expect(answer).toBeDefined()
  },
  probe: (cluster) => cluster.probe('m1'),
  forget: (cluster) => cluster.forget('m1'),
  waitFor: (cluster) => cluster.waitFor('absent', { timeoutMs: 345 }).catch(() => {}),
  publish: (cluster) => cluster.topic('t').publish(new Uint8Array(20_000)),
  synced: (cluster, count) => {
    cluster.presence.set('count', count)
    return cluster.presence.synced()
  },
  release: (cluster) => cluster.lease('job', { voters: VOTERS }).release(),
}

async function start(options, members = 5) {
  const sim = new Simulation({ seed: 1, members, warm: true, checks: false, options: () => options })
  await sim.run(1234)
  return sim
}

/** Makes a call every `gapMs`, and returns the longest time for which one has been pending. */
async function longestWaitMs(sim, gapMs: number, call): Promise<number> {
  const calls = []
  for (const until = sim.now + 6000; sim.now < until; await sim.run(gapMs)) {
    const times = { from: sim.now, to: undefined }
    void call(sim.cluster('m0'), calls.push(times)).then(() => (times.to = sim.now))
  }
  return Math.max(...calls.map(({ from, to = sim.now }) => to - from))
}

describe.each(sample(KEYS))('Under a steady stream of the same call, %s,', (_title, options) => {
  it.each(Object.keys(CALLS))('%s() resolves', async (name) => {
    await using sim = await start(options)
    for (const host of sim.hosts.slice(1)) {
      sim.cluster(host).on('message', ({ reply }) => reply?.('ok'))
      sim
        .cluster(host)
        .topic('t')
        .subscribe(() => {})
      if (name === 'release') sim.cluster(host).lease('job', { voters: VOTERS, candidate: false })
    }
    expect(await longestWaitMs(sim, 23, CALLS[name])).toBeLessThan(1000)
  })

  it.each([
    [2, 97, false],
    [16, 7, false],
    [3, 47, true],
  ])('setMetadata() resolves among %i members, every %i ms (thread: %s)', async (members, gapMs, thread) => {
    await using sim = await start({ ...options, thread }, members)
    expect(await longestWaitMs(sim, gapMs, CALLS.setMetadata)).toBeLessThan(1000)
  })

  it('setMetadata() does not resolve before its update or a newer one has been gossiped', async () => {
    await using sim = await start(options)
    const seen = []
    await longestWaitMs(sim, 53, async (cluster, count) => {
      await cluster.setMetadata({ count })
      seen.push(sim.cluster('m4').member('m0').metadata.count >= count)
    })
    expect(new Set(seen)).toEqual(new Set([true]))
  })

  it.each(['probe', 'ask', 'askAll', 'broadcast', 'setMetadata'])('%s() settles beside a silent peer', async (name) => {
    await using sim = await start({ ...options, suspicionFactor: 20 })
    sim.pause('m1', 9876)
    const call = (cluster, count) => CALLS[name](cluster, count).catch(() => {})
    expect(await longestWaitMs(sim, 43, call)).toBeLessThan(5500)
  })
})

import { getEventListeners } from 'node:events'
import { describe, expect, it } from 'vitest'
import { ordinaryOptions } from '../ordinary.ts'
import { Town } from './virtual-clusters.ts'

const CALLS = {
  ask: (cluster, options) => cluster.ask('m1', 1, options),
  askAll: (cluster, options) => cluster.askAll(1, options).next(),
  waitFor: (cluster, options) => cluster.waitFor(9, options),
  events: async (cluster, options) => {
    for await (const _ of cluster.events(options));
  },
  settled: async (cluster, options) => {
    for await (const _ of cluster.settled(options));
  },
  synced: (cluster, options) => cluster.presence.synced(options),
  subscribe: (cluster, options) => void cluster.topic('t').subscribe(() => {}, options),
}

const BARE_SIGNAL = { code: 'ROLLCALL_OPTIONS', message: expect.stringContaining('pass it as { signal }') }

async function started() {
  const town = new Town()
  const [cluster] = await town.members(2, ordinaryOptions('m'))
  return { town, cluster }
}

describe.each(Object.entries(CALLS))('A signal that many calls of %s() share', (name, call) => {
  const many = (cluster, signal) => Promise.allSettled(Array.from({ length: 20 }, () => call(cluster, { signal })))

  it('has one listener, and ends them all', async () => {
    const { cluster } = await started()
    const controller = new AbortController()
    const outcomes = many(cluster, controller.signal)
    expect(getEventListeners(controller.signal, 'abort')).toHaveLength(1)
    controller.abort('enough')
    if (name === 'subscribe') expect(cluster.stats().topics.subscribed).toBe(0)
    else expect(await outcomes).toEqual(Array.from({ length: 20 }, () => ({ status: 'rejected', reason: 'enough' })))
  })

  it('is refused in place of the options', async () => {
    const { cluster } = await started()
    await expect(async () => call(cluster, new AbortController().signal)).rejects.toMatchObject(BARE_SIGNAL)
  })

  it('keeps no closed cluster in memory', async () => {
    const { town, cluster } = await started()
    const { signal } = new AbortController()
    const before = many(cluster, signal)
    await town.settled(cluster.close())
    await Promise.allSettled([before, (async () => many(cluster, signal))()])
    expect(getEventListeners(signal, 'abort')).toEqual([])
  })
})

it('start() and leave() reject a bare signal, and change nothing', async () => {
  const town = new Town()
  const cluster = town.make('a')
  await expect(cluster.start(AbortSignal.abort())).rejects.toMatchObject(BARE_SIGNAL)
  await town.settled(cluster.start())
  await expect(cluster.leave(AbortSignal.abort())).rejects.toMatchObject(BARE_SIGNAL)
  expect(cluster.state).toBe('running')
})

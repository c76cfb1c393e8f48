import { on, once } from 'node:events'
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { Emitter } from '../../../src/cluster/client/emitter.ts'
import { Cluster } from '../../../src/index.ts'
import { Town } from '../virtual-clusters.ts'

const create = () =>
  new Emitter({ handedOver() {}, runHandler: (_, start) => void start(), onError: (error) => expect.fail(error) })

it('keeps the order of handlers through many removals, and forgets an event without any', () => {
  const emitter = create()
  const called = []
  const handlers = Array.from({ length: 100 }, (_, index) => () => called.push(index))
  for (const handler of handlers) emitter.on('e', handler)
  for (const [index, handler] of handlers.entries()) if (index % 40 !== 0) emitter.off('e', handler)
  emitter.on('e', handlers[1])
  emitter.emit('e')
  expect(called).toEqual([0, 40, 80, 1])
  for (const handler of handlers) emitter.off('e', handler)
  expect([emitter.has('e'), emitter.calls('e')]).toEqual([false, []])
})

it('runs a once handler once, even if an earlier handler repeats the event', () => {
  const emitter = create()
  const called = []
  emitter.once('e', () => emitter.emit('e', 'inner'))
  emitter.once('e', (which) => called.push(which))
  emitter.emit('e', 'outer')
  expect([called, emitter.has('e')]).toEqual([['inner'], false])
})

describe.each([
  ['once', (emitter, event) => once(emitter, event)],
  [
    'on',
    async (emitter, event) => {
      for await (const values of on(emitter, event)) return values
    },
  ],
])('%s() of node:events', (_, first) => {
  const waitForAll = (cluster) => [
    first(cluster.lease('job', { voters: ['m0'] }), 'gain'),
    first(cluster.presence, 'change'),
    first(cluster.topic('t'), 'gap'),
  ]

  it('gets the events of a lease, presence and a topic', async () => {
    await using sim = new Simulation({ seed: 1, members: 2, warm: true })
    await sim.run(1000)
    sim
      .cluster('m0')
      .topic('t')
      .subscribe(() => {})
    const events = Promise.all(waitForAll(sim.cluster('m0')))
    sim.cluster('m1').presence.set('key', 1)
    await sim.run(100)
    sim.crash('m1')
    expect((await sim.settle(events)).flat()).toMatchObject([
      { token: expect.any(Number) },
      { changed: ['key'] },
      { from: { name: 'm1' } },
    ])
  })

  it('rejects if an error closes the cluster', async () => {
    const town = new Town()
    const cluster = new Cluster({ name: 'm0', seeds: ['10.9.9.9:7390'] }, town.process('m0'))
    const outcomes = Promise.allSettled([cluster.start({ required: true, joinTimeoutMs: 100 }), ...waitForAll(cluster)])
    expect((await town.settled(outcomes)).map(({ reason }) => reason.code)).toEqual(Array(4).fill('ROLLCALL_NO_SEED'))
  })
})

import { describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { ordinaryOptions, podNames } from '../ordinary.ts'

const [OWN, PEER] = podNames(2)

/** Each adds the handler to `own`, and causes one or more events. */
const HANDLERS = {
  update: (own, peer, handler) => own.on('update', handler) && peer.setMetadata(7),
  leave: (own, peer, handler) => own.once('leave', handler) && peer.leave(),
  message: (own, peer, handler) => own.on('message', handler) && peer.send(OWN, 1),
  warning: (own, peer, handler) =>
    own.on('warning', handler) && own.keys.add(Buffer.from('a placeholder'.padEnd(32, '.'))),
  close: (own, _peer, handler) => own.on('close', handler) && own.close(),
  subscriber: (own, _peer, handler) => own.topic('ticks').subscribe(handler),
  'limited subscriber': (own, _peer, handler) => own.topic('ticks').subscribe(handler, { concurrency: 1 }),
  'local subscriber': (own, _peer, handler) =>
    own.topic('own').subscribe(handler, { local: true }) && own.topic('own').publish(1),
  gap: (own, peer, handler) => own.topic('ticks').on('gap', handler).subscribe(String) && peer.close(),
  presence: (own, peer, handler) => own.presence.on('change', handler) && peer.presence.set('key', 1),
  holder: (own, _peer, handler) => own.lease('billing', { voters: [OWN] }).on('holder', handler),
}

const FAILURES = {
  throws: (error) => () => {
    throw error
  },
  rejects: (error) => () => Promise.reject(error),
}

async function run(thread, onHandlerError, add, handler) {
  const options = (name) => ({ ...ordinaryOptions(name), thread, onHandlerError })
  const sim = new Simulation({ seed: 1, members: [OWN, PEER], warm: true, options })
  await sim.run(1234)
  const peer = sim.cluster(PEER)
  void add(sim.cluster(OWN), peer, handler)
  await sim.run(500)
  if (peer.state === 'running') for (const tick of [1, 2]) void peer.topic('ticks').publish(tick)
  await sim.run(12_000)
}

describe.each([false, true])('With thread: %s,', (thread) => {
  describe.each(Object.entries(FAILURES))('a handler that %s', (_, failing) => {
    const error = new Error('the database is away')

    it.each(Object.entries(HANDLERS))('reports each failure to onHandlerError: %s', async (kind, add) => {
      const reported = []
      let calls = 0
      const handler = () => (calls++, failing(error)())
      await run(thread, (...values) => reported.push(values), add, handler)
      expect(calls).toBeGreaterThanOrEqual(/^(limited )?subscriber/.test(kind) ? 2 : 1)
      expect(reported).toEqual(Array.from({ length: calls }, () => [error]))
    })

    it('is uncaught by default', async () => {
      await expect(run(thread, undefined, HANDLERS.subscriber, failing(error))).rejects.toThrow(/uncaught.*is away/)
    })

    it('is uncaught if it is onHandlerError itself', async () => {
      const broken = failing(new Error('the logger is broken'))
      await expect(run(thread, broken, HANDLERS.message, failing(error))).rejects.toThrow(/uncaught.*is broken/)
    })

    it("is uncaught if it is a lease's job", async () => {
      const addJob = (own, _peer, job) => own.lease('billing', { voters: [OWN] }).on('gain', job)
      await expect(run(thread, () => {}, addJob, failing(error))).rejects.toThrow(/uncaught.*is away/)
    })
  })
})

/** A term's signal agrees with `lease.token` even before a timer has run. */
import { once } from 'node:events'
import { describe, expect, it, onTestFinished } from 'vitest'
import { Cluster } from '../../../src/index.ts'
import { LeaseWorld } from './world.ts'

describe.each([false, true])('With thread: %s, the signal is aborted exactly when the token is gone', (thread) => {
  it.each([
    ['a pause', (sim, name) => sim.pause(name, 6000)],
    ['a suspend', (sim, name) => sim.suspend(name, 6000)],
    ['a step of the clock', (sim, name) => sim.leapWallClock(name, 3700)],
    ['a partition', (sim, name) => sim.partition([name])],
  ])('through %s', async (_, fault) => {
    await using world = new LeaseWorld({ options: () => ({ thread }), tokensMayFall: true })
    const holder = await world.nextHolder()
    await world.sim.run(1234)
    const [{ token, signal }] = world.gains
    let calls = 0
    signal.addEventListener('abort', () => calls++)
    world.sim.always('they agree', () => signal.aborted === (world.leases.get(holder).token !== token))
    fault(world.sim, holder)
    await world.sim.run(8000)
    expect([calls, signal.reason.message]).toEqual([1, 'the lease "job" has expired'])
  })
})

it('A job that blocks beyond its term sees that at once, and the calls that it passes the signal to end', async () => {
  const cluster = new Cluster({ name: 'a', host: '127.0.0.1', port: 0 }).on('warning', () => {})
  onTestFinished(() => cluster.close())
  const lease = cluster.lease('mail', { voters: ['a'], leaseMs: 300 })
  await cluster.start()
  const { signal, derived, order, thrown } = await new Promise<any>((resolve) =>
    lease.once('gain', ({ signal: own }) => {
      const seen = { signal: own, derived: AbortSignal.any([own]), order: [], thrown: undefined }
      own.addEventListener('abort', () => seen.order.push('listener'))
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300)
      try {
        own.throwIfAborted()
      } catch (error) {
        seen.thrown = error
      }
      seen.order.push(`aborted: ${own.aborted}`)
      resolve(seen)
    }),
  )
  expect(thrown).toMatchObject({ code: 'ROLLCALL_LEASE' })
  for (const each of [signal, derived])
    await expect(once(new EventTarget(), 'never', { signal: each })).rejects.toMatchObject({ cause: thrown })
  expect(order).toEqual(['aborted: true', 'listener'])
})

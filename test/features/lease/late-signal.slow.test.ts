/** A term's signal agrees with `lease.token` even before a timer has run. */
import { once } from 'node:events'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { describe, expect, it, onTestFinished } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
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

describe('A combined signal', () => {
  async function collectGarbage() {
    setFlagsFromString('--expose-gc')
    for (let round = 0; round < 3; round++) {
      await new Promise((resolve) => setTimeout(resolve, 1))
      runInNewContext('gc')()
    }
  }

  async function holding(job) {
    const sim = new Simulation({ seed: 1, members: 1, warm: true })
    await sim.run(1)
    const lease = sim
      .cluster('m0')
      .lease('job', { voters: ['m0'], leaseMs: 300 })
      .once('gain', job)
    await sim.run(500)
    return { sim, lease }
  }

  it('can be combined again between the end of the term and the abort event', async () => {
    const cluster = new Cluster({ name: 'a', host: '127.0.0.1', port: 0 }).on('warning', () => {})
    onTestFinished(() => cluster.close())
    await cluster.start()
    const [{ signal }] = await once(cluster.lease('mail', { voters: ['a'], leaseMs: 300 }), 'gain')
    const stop = AbortSignal.any([signal, new AbortController().signal])
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300)
    const step = AbortSignal.any([stop, new AbortController().signal])
    await expect(once(new EventTarget(), 'never', { signal: step })).rejects.toMatchObject({ cause: signal.reason })
  })

  it('aborts after a garbage collection', async () => {
    let stop
    const { lease } = await holding(({ signal }) => void (stop = AbortSignal.any([AbortSignal.any([signal])])))
    await collectGarbage()
    void lease.release()
    expect(stop.reason).toMatchObject({ code: 'ROLLCALL_LEASE' })
  })

  it("does not keep a job's listener once its member is dropped", async () => {
    const states = []
    async function play(isReleased) {
      const { lease } = await holding(({ signal }) => {
        const state = { isRunning: true }
        states.push(new WeakRef(state))
        signal.addEventListener('abort', () => (state.isRunning = false))
      })
      if (isReleased) void lease.release()
    }
    for (let count = 0; count < 20; count++) await play(count % 2 === 0)
    await collectGarbage()
    expect(states).toHaveLength(20)
    expect(states.filter((state) => state.deref()).length).toBeLessThan(5)
  })
})

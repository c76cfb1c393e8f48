import { Console } from 'node:console'
import os from 'node:os'
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { PassThrough } from 'node:stream'
import { setImmediate as immediate, setTimeout as sleep } from 'node:timers/promises'
import { inspect } from 'node:util'
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { answersNode, hosts } from '../hosts.ts'

answersNode()

async function twoHosts() {
  const sim = hosts({ a: () => ({}), b: () => ({}) })
  await sim.run(1000)
  return sim
}

describe('The event loop of a simulated host', () => {
  it.each([false, true])('runs ticks before promises in cluster events (thread: %s)', async (thread) => {
    const order = []
    await using sim = new Simulation({
      seed: 1,
      members: 2,
      options: () => ({ thread }),
      service: ({ cluster }) => cluster,
    })
    await sim.run(2000)
    await sim.call(
      'm0',
      (cluster) =>
        void cluster.on('message', () => {
          void Promise.resolve().then(() => order.push('promise'))
          process.nextTick(() => order.push('tick'))
        }),
    )
    await sim.call('m1', (cluster) => cluster.send('m0', 'hello'))
    await sim.run(100)
    expect(order).toEqual(['tick', 'promise'])
  })

  it('advances time in a loop of immediates, but not in a short chain', async () => {
    await using sim = await twoHosts()
    const { chainMs, iterations } = await sim.call('a', async () => {
      const start = performance.now()
      for (let step = 0; step < 100; step++) await immediate()
      const result = { chainMs: performance.now() - start, iterations: 0 }
      for (; performance.now() < start + 100; result.iterations++) await immediate()
      return result
    })
    expect(chainMs).toBe(0)
    expect(iterations).toBeLessThan(5000)
  })

  it('settles promises between the callbacks that catch up after a pause', async () => {
    const order = []
    const note = (name) => {
      order.push(name)
      void Promise.resolve().then(() => order.push('promise'))
    }
    await using sim = new Simulation({ seed: 1, members: 2, service: ({ cluster }) => cluster })
    await sim.run(2000)
    await sim.call('m0', (cluster) => {
      cluster.on('message', () => note('message'))
      setTimeout(() => setImmediate(() => order.push('immediate')), 10)
      for (const ms of [20, 30]) setTimeout(note, ms, 'timer')
    })
    sim.pause('m0', 100)
    await sim.call('m1', (cluster) => cluster.send('m0', 'hello'))
    await sim.run(200)
    expect(order).toEqual(['timer', 'promise', 'timer', 'promise', 'message', 'promise', 'immediate'])
  })

  it('finishes the ticks and promises of an event whose ticks throw', async () => {
    let settled = false
    const sim = hosts({
      a: () =>
        void setTimeout(() => {
          for (let count = 0; count < 8; count++) process.nextTick(() => JSON.parse('{'))
          void Promise.resolve().then(() => (settled = true))
        }, 10),
    })
    let settledAtCheck = false
    sim.always('observed', () => {
      settledAtCheck = settled
      return true
    })
    await expect(sim.run(20)).rejects.toMatchObject({ code: 'SIMULATION_UNCAUGHT' })
    expect(settledAtCheck).toBe(true)
  })

  it('shows a pause as event-loop delay', async () => {
    await using sim = await twoHosts()
    const monitor = await sim.call('a', () => monitorEventLoopDelay())
    monitor.enable()
    await sim.run(100)
    sim.pause('a', 500)
    await sim.run(1000)
    expect([monitor.min, monitor.max].map((ns) => Math.round(ns / 1e6))).toEqual([10, 500])
  })

  it.each(['wait', 'waitAsync'])('refuses to block in Atomics.%s', async (name) => {
    const sim = hosts({ a: () => Atomics[name](new Int32Array(new SharedArrayBuffer(4)), 0, 0, 50) })
    await expect(sim.run(1)).rejects.toMatchObject({
      code: 'SIMULATION_OUTSIDE',
      message: expect.stringContaining(`a used Atomics.${name},`),
    })
  })
})

describe('A simulated process', () => {
  it('has its own timer ids and performance entries', async () => {
    await using sim = await twoHosts()
    const observe = () => [
      Number(setTimeout(() => {}, 10)),
      performance.mark('own').startTime,
      performance.getEntries().length,
    ]
    expect([await sim.call('a', observe), await sim.call('b', observe)]).toEqual([
      [1, 1000, 1],
      [1, 1000, 1],
    ])
    expect(performance.getEntriesByName('own')).toEqual([])
  })

  it('counts its uptime from its own start', async () => {
    await using sim = await twoHosts()
    sim.restart('a')
    await sim.run(2000)
    expect(await sim.call('a', () => [process.uptime(), os.uptime()])).toEqual([2, 3])
  })

  it('exits after its last referenced timer, with clocks that began at its restart', async () => {
    await using sim = new Simulation({
      seed: 1,
      members: 1,
      program: () => ({ entry: new URL('sleeper.mjs', import.meta.url) }),
    })
    await sim.run(1000)
    sim.restart('m0')
    await sim.run(1000)
    expect(sim.process('m0')).toMatchObject({ exitCode: 0, stdout: 'slept: 100ms\n100 100\n' })
  })

  it('measures durations in virtual time', async () => {
    await using sim = await twoHosts()
    const seen = await sim.call('a', async () => {
      const output = new PassThrough()
      const logger = new Console(output)
      const event = new Event('start')
      const before = performance.eventLoopUtilization()
      logger.time('nap')
      await sleep(1500)
      logger.timeEnd('nap')
      return [String(output.read()), event.timeStamp, inspect(event), performance.eventLoopUtilization(before)]
    })
    expect(seen).toEqual([
      'nap: 1.500s\n',
      1000,
      expect.stringMatching(/timeStamp: 1000\s/),
      { idle: 1500, active: 0, utilization: 0 },
    ])
  })
})

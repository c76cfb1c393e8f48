/** What happens at the other end when a caller gives up. */
import { describe, expect, it, onTestFinished } from 'vitest'
import { Simulation } from '../../../../sim/index.ts'
import { ordinaryOptions, podNames } from '../../../ordinary.ts'
import { range } from '../../topics/support.ts'

const [A, B] = podNames(2)

describe.each([
  ['call()', false],
  ['call()', true],
  ['ask()', false],
])('A request from %s that is given up (thread: %s)', (how, thread) => {
  async function start(network = {}) {
    const options = (name) => ({ ...ordinaryOptions(name), thread })
    const sim = new Simulation({ seed: 1, members: podNames(3), warm: true, options, network })
    onTestFinished(() => sim[Symbol.asyncDispose]())
    await sim.run(1234)
    const [a, b] = [sim.cluster(A), sim.cluster(B)]
    const serve = (handler) => {
      b.method('work').handle((data, { signal }) => handler(data, signal))
      b.on('message', async ({ data, signal, reply }) => reply(await handler(data, signal)))
    }
    const request = (...values) =>
      (how === 'ask()' ? a.ask(B, ...values) : a.method('work').call(B, ...values)).catch((error) => error)
    return { sim, a, b, serve, request }
  }

  const hang = (signals) => (_, signal) => new Promise(() => signals.push(signal))

  it.each([40, 500])('is skipped if it waits behind slow handlers, with %i at once', async (count) => {
    const { sim, serve, request } = await start()
    const ran = []
    serve((data) => (ran.push(data), sim.surroundingsOf(B).compute(50), data))
    const controller = new AbortController()
    for (const index of range(count)) void request(index, { signal: controller.signal, timeoutMs: 60_000 })
    const kept = request('kept', { timeoutMs: 60_000 })
    await sim.run(120)
    controller.abort()
    expect(await sim.settle(kept)).toBe('kept')
    expect(ran.length).toBeLessThan(10)
  })

  it('aborts its handler despite loss', async () => {
    const { sim, serve, request } = await start({ loss: 0.2 })
    const signals = []
    serve(hang(signals))
    for (const index of range(30)) await sim.settle(request(index, { timeoutMs: 300 }))
    await sim.run(10_000)
    expect(signals.length).toBeGreaterThan(20)
    expect(signals.filter(({ aborted }) => !aborted)).toEqual([])
  })

  it('aborts its handler after an outage that is too short for a removal', async () => {
    const { sim, serve, request } = await start()
    const signals = []
    serve(hang(signals))
    const outcome = request(1, { timeoutMs: 300 })
    await sim.run(100)
    sim.partition([B])
    await sim.run(1000)
    sim.heal()
    await sim.run(3000)
    expect([(await outcome).code, signals[0].reason.code]).toEqual(['ROLLCALL_TIMEOUT', 'ROLLCALL_TIMEOUT'])
  })

  it('aborts its handler if the caller crashes', async () => {
    const { sim, serve, request } = await start()
    const signals = []
    serve(hang(signals))
    void request(1, { timeoutMs: 60_000 })
    await sim.run(100)
    sim.crash(A)
    await sim.run(15_000)
    expect(signals[0].reason.code).toBe('ROLLCALL_NO_MEMBER')
  })

  it('still takes effect on a slow service, whose handler has begun', async () => {
    const { sim, serve, request } = await start()
    const ran = []
    serve((data, signal) => ran.push([data, signal.aborted]))
    sim.slowService(B, 9000, 2300)
    expect(await sim.settle(request('pay', { timeoutMs: 1000 }))).toMatchObject({
      code: 'ROLLCALL_TIMEOUT',
      mayHaveRun: true,
    })
    await sim.run(3000)
    expect(ran).toEqual([['pay', true]])
  })

  it('leaves the signal of an answered request alone, and sends no cancellation for it', async () => {
    const { sim, a, serve, request } = await start()
    const [controller, signals] = [new AbortController(), []]
    serve((_, signal) => signals.push(signal))
    await sim.settle(request(1, { signal: controller.signal }))
    await sim.run(100)
    const { packets } = a.stats().sent.byKind.stream
    controller.abort()
    await sim.run(2000)
    expect(a.stats().sent.byKind.stream.packets).toBe(packets)
    await sim.settle(a.leave())
    expect(signals[0].aborted).toBe(false)
  })

  // A call that has been acknowledged gets longer anyway.
  it.runIf(how === 'ask()')('does not extend the timeout of the next request', async () => {
    const { sim, serve, request } = await start()
    serve(() => sim.surroundingsOf(B).compute(300))
    for (const _ of range(5)) {
      const began = sim.now
      await sim.settle(Promise.all(range(20).map((index) => request(index))))
      expect(sim.now - began).toBeLessThan(1100)
    }
  })
})

it.each(['handler', 'reader'])('An ask() that times out before the first %s exists is skipped', async (kind) => {
  await using sim = new Simulation({ seed: 1, members: podNames(2), warm: true, options: ordinaryOptions })
  await sim.run(1234)
  const ask = (data, timeoutMs) =>
    sim
      .cluster(A)
      .ask(B, data, { timeoutMs })
      .catch(({ code }) => code)
  const outcomes = Promise.all([ask('impatient', 300), ask('patient', 4000)])
  await sim.run(1500)
  const ran = []
  const handle = ({ data, reply }) => (ran.push(data), reply('done'))
  const read = async () => {
    for await (const { message } of sim.cluster(B).events()) if (message) handle(message)
  }
  if (kind === 'handler') sim.cluster(B).on('message', handle)
  else void read()
  expect([await sim.settle(outcomes), ran]).toEqual([['ROLLCALL_TIMEOUT', 'done'], ['patient']])
})

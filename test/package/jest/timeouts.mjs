import { leaveTrace, outcome, simulation, traceLength } from './support.mjs'
import { existsSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'

/** Declares a test that times out while the work that `start` returns goes on. */
export function timesOut(start) {
  let work
  beforeAll(async () => {
    process.env.OF_THE_TEST = 'set'
    const before = traceLength()
    work = start(leaveTrace)
    while (traceLength() === before) await sleep(13)
  })
  it('FAILS with a timeout', () => work, 13)
}

/** Declares the tests of the file after that one. */
export function isUnaffected() {
  it('has its own environment', () => {
    expect(process.env.OF_THE_TEST).toBeUndefined()
  })

  it('keeps the errors of its simulations', async () => {
    expect(await outcome(simulation('rejection').run(5000))).toContain('a rejection')
    expect(await outcome(simulation().run(5000))).toBe('passed')
  })

  it("connects a direct call's socket on its host", async () => {
    const sim = simulation()
    await sim.run(13)
    const socket = sim.service('m0').client.create()
    await sim.call('m0', () => void socket.connect(9, '127.0.0.1'))
  })

  it('runs alone', async () => {
    const before = traceLength()
    await sleep(200)
    expect([traceLength(), existsSync('connected')]).toEqual([before, false])
  })

  it('FAILS with its own error', async () => {
    process.nextTick(() => {
      throw new Error('its own error')
    })
    await sleep(50)
  })
}

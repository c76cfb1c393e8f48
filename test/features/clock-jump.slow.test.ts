import { afterEach, describe, expect, it } from 'vitest'
import { Simulation } from '../../sim/index.ts'
import { sample } from '../full.ts'
import { KEYS, range, record } from './topics/support.ts'

let sim
let warnings

async function start(members: number, options = {}) {
  sim = new Simulation({ seed: 1, members, warm: true, options: () => ({ seeds: ['m0'], ...options }) })
  await sim.run(100)
  warnings = []
  const log = record(sim.cluster('m1').on('warning', (warning) => warnings.push(warning)))
  await sim.run(7321)
  return log
}

function warning(code: string, byMs: number) {
  return expect.objectContaining({ code, message: expect.stringMatching(`clock jumped forward by ${byMs} ms.*WSL2`) })
}

afterEach(() => sim[Symbol.asyncDispose]())

describe.each(sample(KEYS))('A step of the wall clock, %s,', (_title, options) => {
  it.each([
    [1, 2, 400],
    [2, 2, 3987],
    [2, 65, 251],
  ])('causes no gap on %i of %i members, by %i ms', async (stepped, members, byMs) => {
    const log = await start(members, options)
    for (const step of range(2)) {
      for (const name of ['m1', 'm0'].slice(0, stepped)) sim.leapWallClock(name, byMs)
      void sim.cluster('m0').topic('t').publish(step)
      await sim.run(2345)
    }
    expect([log, warnings]).toEqual([[0, 1], []])
  })

  it('causes a gap and a warning if a peer does not confirm that nothing has changed', async () => {
    const log = await start(3, options)
    sim.pause('m2', 2200)
    sim.leapWallClock('m1', 400)
    await sim.run(2100)
    expect([log[0], warnings]).toEqual(['gap m1', [warning('ROLLCALL_OVERFLOW', 400)]])
  })

  it('that ends a term of a lease is named in a warning', async () => {
    await start(3, options)
    const voters = ['m0', 'm1', 'm2']
    const [, lease] = voters.map((name) => sim.cluster(name).lease('job', { voters, candidate: name === 'm1' }))
    await sim.run(6543)
    const { token } = lease
    sim.leapWallClock('m1', 1500)
    await sim.run(3210)
    expect([lease.token, warnings]).toEqual([token, []])
    sim.leapWallClock('m1', 3700)
    await sim.run(3210)
    expect(lease.token).toBeGreaterThan(token)
    expect(warnings).toEqual([warning('ROLLCALL_LEASE', 3700)])
  })
})

it('A step of the wall clock beside too many peers to probe causes a gap and a warning', async () => {
  const log = await start(66)
  sim.leapWallClock('m1', 400)
  await sim.run(1100)
  expect([log[0], warnings]).toEqual(['gap m1', [warning('ROLLCALL_OVERFLOW', 400)]])
})

it('A suspend of most members causes a gap for a job that only the last one saw', async () => {
  const log = await start(6)
  for (const name of sim.running.slice(1)) {
    sim.suspend(name, 777)
    sim.disconnect(name, 777)
  }
  sim.add('job')
  await sim.run(300)
  void sim.cluster('job').topic('t').publish(1)
  await sim.run(100)
  sim.exit('job')
  await sim.run(3000)
  expect(log).toContain('gap m1')
})

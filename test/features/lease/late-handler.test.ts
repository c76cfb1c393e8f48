import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { KEYS } from './world.ts'

describe.each([
  ['inline', {}],
  ['with the thread and keys', { thread: true, keys: KEYS }],
])('A term that began before its first handler, %s,', (_title, options) => {
  /** Runs `program` in the service of the only candidate, and returns the jobs that it has started. */
  async function jobsOf(program, { isBlocked = false } = {}) {
    await using sim = new Simulation({ seed: 1, members: 1, warm: true, options: () => options })
    await sim.run(1)
    const lease = sim.cluster('m0').lease('job', { voters: ['m0'], leaseMs: 313 })
    await sim.run(11)
    if (isBlocked) sim.blockService('m0', 810)
    await sim.run(777)
    const jobs = []
    const start = ({ token }) => jobs.push(token === lease.token ? 'current' : 'stale')
    const startIfHeld = () => lease.token !== undefined && start(lease)
    await program({ lease, start, startIfHeld, sim })
    await sim.run(3000)
    return jobs
  }

  it.each(['on', 'once'].flatMap((method) => [0, 3].map((awaits) => [method, awaits])))(
    'starts one job if %s() is followed by %i awaits and a read of the token',
    async (method, awaits) => {
      const jobs = await jobsOf(async ({ lease, start, startIfHeld }) => {
        lease[method]('gain', start)
        for (let left = awaits; left > 0; left--) await Promise.resolve()
        startIfHeld()
      })
      expect(jobs).toEqual(['current'])
    },
  )

  it('reaches the handler at once', async () => {
    await jobsOf(async ({ lease, sim }) => {
      const tokens = []
      lease.on('gain', ({ token }) => tokens.push(token))
      await sim.run(1)
      expect(tokens).toEqual([lease.token])
    })
  })

  it('starts one job if the token is read first', async () => {
    const jobs = await jobsOf(({ lease, start, startIfHeld }) => {
      startIfHeld()
      lease.on('gain', start)
    })
    expect(jobs).toEqual(['current'])
  })

  it('reaches every handler, although the token is logged and the stats are read', async () => {
    const jobs = await jobsOf(({ lease, start, sim }) => {
      expect(sim.cluster('m0').stats().leases.job.held).toBe(1)
      expect(lease.on('gain', start).token).toBeUndefined()
      lease.once('gain', start)
    })
    expect(jobs).toEqual(['current', 'current'])
  })

  it('shows its token again if the handler is removed', async () => {
    const jobs = await jobsOf(async ({ lease, start, startIfHeld, sim }) => {
      lease.on('gain', start).off('gain', start)
      await sim.run(100)
      startIfHeld()
    })
    expect(jobs).toEqual(['current'])
  })

  it.runIf(options.thread)('starts one job if its event is still waiting for a blocked service', async () => {
    const program = ({ lease, start, startIfHeld }) => {
      lease.on('gain', start)
      startIfHeld()
    }
    expect(await jobsOf(program, { isBlocked: true })).toEqual(['current'])
  })
})

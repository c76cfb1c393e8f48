import { once } from 'node:events'
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'

describe.each([false, true])('With thread: %s, a handler that is added to a running term', (thread) => {
  async function running(first = () => {}) {
    const sim = new Simulation({ seed: 1, members: 1, warm: true, options: () => ({ thread }) })
    await sim.run(1)
    const lease = sim
      .cluster('m0')
      .lease('job', { voters: ['m0'], leaseMs: 313 })
      .on('gain', first)
    await sim.run(777)
    const terms = []
    return { sim, lease, terms, job: (term) => terms.push(term) }
  }

  it('gets that term in the next turn, once', async () => {
    let first
    const { sim, lease, terms, job } = await running((term) => (first = term))
    lease.on('gain', job)
    expect(terms).toEqual([])
    await sim.run(1)
    expect(terms).toEqual([first])
    lease.off('gain', job).on('gain', job)
    await sim.run(1000)
    expect(terms).toHaveLength(1)
  })

  it.each([
    ['it is added with once()', (lease, job) => lease.once('gain', job)],
    ['it is awaited', (lease, job) => void once(lease, 'gain').then(job, () => {})],
    ['the token was read before', (lease, job) => lease.token && lease.on('gain', job)],
    ['the token is read next', (lease, job) => lease.on('gain', job).token],
    ['it is removed again', (lease, job) => lease.on('gain', job).off('gain', job)],
    ['the term ends first', (lease, job) => void lease.on('gain', job).release()],
  ])('is not called if %s', async (_, add) => {
    const { sim, lease, terms, job } = await running()
    add(lease, job)
    await sim.run(1000)
    expect(terms).toEqual([])
  })

  it('runs once if it is removed and added again before its turn', async () => {
    const { sim, lease, terms, job } = await running()
    lease.on('gain', job).off('gain', job).on('gain', job)
    await sim.run(1000)
    expect(terms).toHaveLength(1)
  })

  it('is awaited by leave()', async () => {
    const { sim, lease } = await running()
    let finish
    lease.on('gain', () => new Promise((resolve) => (finish = resolve)))
    await sim.run(1)
    const cluster = sim.cluster('m0')
    void cluster.leave()
    await sim.run(2000)
    expect(cluster.state).toBe('leaving')
    finish()
    await sim.run(500)
    expect(cluster.state).toBe('closed')
  })

  it('ends the term if it fails', async () => {
    const { sim, lease } = await running()
    lease.on('gain', () => Promise.reject(new Error('no table')))
    await expect(sim.run(10)).rejects.toThrow('no table')
    expect(lease.token).toBeUndefined()
  })
})

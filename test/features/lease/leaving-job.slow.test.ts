/** What a lease's job sees of the members while its own member leaves. */
import { once } from 'node:events'
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { ownersOf } from '../../../src/index.ts'
import { ordinaryOptions, podNames } from '../../ordinary.ts'

const [HOLDER, WORKER] = podNames(2)
const namesOf = (members) => members.map(({ name }) => name)

describe.each([
  ['inline', false],
  ['with the thread', true],
])('During a leave, %s,', (_, thread) => {
  /** The holder runs `job`. Every member has its instance as a presence entry. */
  async function holding(job, size = 3) {
    const sim = new Simulation({
      seed: 1,
      members: podNames(size),
      warm: true,
      options: (name) => ({ ...ordinaryOptions(name), thread }),
      service({ cluster }) {
        cluster.presence.set(cluster.self.instance, true)
      },
    })
    await sim.run(4321)
    const cluster = sim.cluster(HOLDER)
    const sleep = (ms) => new Promise((resolve) => sim.at(sim.now + ms, resolve))
    const lease = cluster.lease('billing', { voters: [HOLDER] })
    let hasBegun = false
    lease.on('gain', ({ signal }) => {
      hasBegun = true
      return job({ cluster, sleep, lease, signal })
    })
    await sim.runUntil(() => hasBegun)
    const events = []
    for (const event of ['join', 'update', 'suspect', 'recover', 'leave']) cluster.on(event, () => events.push(event))
    cluster.on('warning', ({ code }) => events.push(code))
    return { sim, cluster, events }
  }

  it.each([
    ['leave', 3, ['leave']],
    ['crash', 3, ['suspect', 'leave']],
    ['leave', 50, ['leave']],
  ])('a batch finishes despite the %s of one of %i members', async (ending, size, expected) => {
    const done = []
    const { sim, cluster, events } = await holding(async ({ cluster: own, sleep }) => {
      for (await sleep(100); done.length < 20; await sleep(247)) {
        const [owner] = ownersOf(own.peers(), `item ${done.length}`)
        const worker = own.member(WORKER) ?? owner
        if (sim.running.includes(worker.name)) done.push(worker.name)
      }
    }, size)
    await using _sim = sim
    sim.at(sim.now + 613, () => sim[ending](WORKER))
    await sim.settle(cluster.leave({ timeoutMs: 15_000 }))
    expect([done.length, events]).toEqual([20, expected])
  })

  it('waitFor() sees a peer go, and the leave ends with the job', async () => {
    const { sim, cluster } = await holding(({ cluster: own }) => own.waitFor((all) => !namesOf(all).includes(WORKER)))
    await using _sim = sim
    const began = sim.now
    sim.at(began + 1517, () => sim.leave(WORKER))
    expect(await sim.settle(cluster.leave({ timeoutMs: 25_000 }))).toEqual({ spread: true })
    expect(sim.now - began).toBeLessThan(2000)
  })

  it('a restarted peer is listed, with its presence entries', async () => {
    const { sim, cluster, events } = await holding(({ sleep }) => sleep(9000))
    await using _sim = sim
    const predecessor = cluster.member(WORKER).instance
    void cluster.leave({ timeoutMs: 15_000 })
    await sim.run(311)
    sim.restart(WORKER)
    await sim.run(3000)
    const { instance } = sim.cluster(WORKER).self
    expect(cluster.member(WORKER).instance).toBe(instance)
    expect(cluster.presence.get(instance)).toMatchObject([{ member: { instance } }])
    expect([events, cluster.presence.get(predecessor)]).toEqual([['leave', 'join'], []])
  })

  it.each([
    ['stays as it was if the job has ended before', () => undefined, true],
    ['is current until the job has ended', ({ signal, sleep }) => once(signal, 'abort').then(() => sleep(100)), false],
    ['stays as it was after release()', ({ lease, sleep }) => lease.release().then(() => sleep(3000)), true],
  ])('the list %s', async (_title, job, isListed) => {
    const { sim, cluster } = await holding(job)
    await using _sim = sim
    await sim.run(713)
    sim.leave(WORKER)
    await sim.settle(cluster.leave())
    expect(namesOf(cluster.departed())).toEqual([WORKER])
    expect(namesOf(cluster.peers()).includes(WORKER)).toBe(isListed)
  })
})

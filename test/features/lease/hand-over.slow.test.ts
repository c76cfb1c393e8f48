/** A member without a job leaves the lease to one that has a job. */
import { once } from 'node:events'
import { describe, expect, it } from 'vitest'
import { Simulation } from '../../../sim/index.ts'
import { ordinaryOptions, podNames } from '../../ordinary.ts'

const LEASE_MS = 2000
const NAMES = podNames(50)
const VOTERS = NAMES.slice(0, 3)
const [WEB, , VOTING_WORKER, WORKER, OTHER_WORKER] = NAMES

describe.each([false, true])('With thread: %s,', (thread) => {
  /** The voters have no job, and `WEB` holds the lease. Nothing reads a token. */
  async function heldWithoutJob({ size = 5, voters = VOTERS } = {}) {
    const options = (name) => ({ ...ordinaryOptions(name), thread })
    const sim = new Simulation({ seed: 1, members: NAMES.slice(0, size), warm: true, options })
    await sim.run(1)
    const leaseOf = (name, more = {}) => sim.cluster(name).lease('billing', { voters, leaseMs: LEASE_MS, ...more })
    const statsOf = (name) => sim.cluster(name).stats().leases.billing
    const holders = () => sim.running.filter((name) => statsOf(name)?.held === 1)
    const terms = () => sim.running.reduce((sum, name) => sum + (statsOf(name)?.terms ?? 0), 0)
    const heldBy = (name, withinMs) => sim.runUntil(() => statsOf(name).held === 1, { withinMs })
    const web = leaseOf(WEB)
    const others = voters.slice(1).map((name) => leaseOf(name, { candidate: false }))
    await heldBy(WEB, 2 * LEASE_MS)
    for (const other of others) void other.release()
    for (const name of voters) leaseOf(name)
    await sim.run(137)
    return { sim, web, leaseOf, holders, terms, heldBy }
  }

  it.each([
    ['a voter', VOTING_WORKER, 5],
    ['another member', WORKER, 5],
    ['one of 50 members', WORKER, 50],
  ])('the job of %s runs within one lease, and stays there', async (_, worker, size) => {
    const { sim, leaseOf, holders, terms, heldBy } = await heldWithoutJob({ size })
    for (const name of sim.running) leaseOf(name)
    let runs = 0
    leaseOf(worker).on('gain', () => runs++)
    await heldBy(worker, LEASE_MS)
    await sim.run(5 * LEASE_MS)
    expect([runs, terms(), holders()]).toEqual([1, 2, [worker]])
  })

  it('a single voter hands over too', async () => {
    const { leaseOf, heldBy } = await heldWithoutJob({ voters: [WEB] })
    leaseOf(WORKER).on('gain', () => {})
    await expect(heldBy(WORKER, LEASE_MS)).resolves.not.toThrow()
  })

  it.each([true, 'true'])('candidate: %o counts as a job, also in a later call', async (candidate) => {
    const { sim, leaseOf, holders, heldBy } = await heldWithoutJob()
    leaseOf(WORKER)
    leaseOf(WORKER, { candidate })
    await heldBy(WORKER, LEASE_MS)
    leaseOf(OTHER_WORKER).on('gain', () => {})
    await sim.run(5 * LEASE_MS)
    expect(holders()).toEqual([WORKER])
  })

  it.each([
    ['nobody has a job', ({ leaseOf }) => leaseOf(WORKER)],
    [
      'only a member that never holds has a handler',
      ({ leaseOf }) => leaseOf(WORKER, { candidate: false }).on('gain', () => {}),
    ],
    ['the handler has been removed', ({ leaseOf }) => leaseOf(WORKER).on('gain', String).off('gain', String)],
    ['the holder gets a job too', ({ leaseOf }) => [WORKER, WEB].map((name) => leaseOf(name).on('gain', () => {}))],
    ["the holder's job has begun by once()", ({ leaseOf }) => [WORKER, WEB].map((name) => once(leaseOf(name), 'gain'))],
    [
      'the member with a job reaches no majority',
      ({ sim, leaseOf }) => {
        // It stays a member and its requests arrive, but no reply does.
        const isProbe = (kind) => ['ping', 'ack', 'ping-req', 'gossip'].includes(kind)
        sim.on('packet', ({ kind, to }) => (to === WORKER && !isProbe(kind) ? 'drop' : 'pass'))
        leaseOf(WORKER).on('gain', () => {})
      },
    ],
  ])('the term goes on if %s', async (_, arrange) => {
    const world = await heldWithoutJob()
    arrange(world)
    await world.sim.run(6 * LEASE_MS)
    expect([world.holders(), world.terms()]).toEqual([[WEB], 1])
  })

  it.each([
    ['read its token', (lease) => lease.token],
    ['read that it is the holder', (lease) => lease.holder],
  ])('a holder that has %s gets time to finish its work', async (_, read) => {
    const { sim, web, leaseOf, holders, heldBy } = await heldWithoutJob()
    expect(read(web)).toBeDefined()
    leaseOf(WORKER).on('gain', () => {})
    await sim.runUntil(() => holders().length === 0, { withinMs: LEASE_MS })
    const endedAt = sim.now
    expect([web.token, web.holder]).toEqual([undefined, undefined])
    await heldBy(WORKER, 1.1 * LEASE_MS)
    expect(sim.now - endedAt).toBeGreaterThan(0.75 * LEASE_MS)
  })

  it('a failover passes the lease to the other job, with no term between', async () => {
    const { sim, leaseOf, holders, terms, heldBy } = await heldWithoutJob()
    leaseOf(WORKER).on('gain', () => {})
    await heldBy(WORKER, LEASE_MS)
    leaseOf(OTHER_WORKER).on('gain', () => {})
    await sim.run(2 * LEASE_MS)
    sim.crash(WORKER)
    await heldBy(OTHER_WORKER, 1.1 * LEASE_MS)
    await sim.run(100)
    expect([holders(), terms()]).toEqual([[OTHER_WORKER], 2])
  })

  it.each(['crash', 'leave'])('members without a job hold it again after a %s of all that have one', async (end) => {
    const { sim, leaseOf, holders, heldBy } = await heldWithoutJob()
    leaseOf(WORKER).on('gain', () => {})
    await heldBy(WORKER, LEASE_MS)
    leaseOf(OTHER_WORKER).on('gain', () => {})
    await sim.run(2 * LEASE_MS)
    for (const name of [OTHER_WORKER, WORKER]) void sim[end](name)
    await sim.runUntil(() => holders().some((name) => VOTERS.includes(name)), { withinMs: 2 * LEASE_MS })
    expect(holders()).toHaveLength(1)
  })

  it('two members never read a token at once, while jobs come and go on a bad network', async () => {
    const { sim, leaseOf, terms } = await heldWithoutJob()
    const leases = sim.running.map((name) => leaseOf(name))
    sim.network({ latencyMs: [1, 60], loss: 0.1, duplication: 0.1, reordering: { chance: 0.1, byMs: 900 } })
    sim.always('one holder', () => leases.filter(({ token }) => token !== undefined).length <= 1)
    for (let round = 0; round < 10; round++) {
      const index = (3 * round + 1) % leases.length
      leases[index].on('gain', () => {})
      await sim.runUntil(() => leases[index].token !== undefined, { withinMs: 5 * LEASE_MS })
      void leases[index].release()
      leases[index] = leaseOf(sim.running[index])
      await sim.run(1.7 * LEASE_MS)
    }
    expect(terms()).toBeGreaterThan(15)
  })
})

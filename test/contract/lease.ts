/** Leases without network faults. The guarantees under faults are in test/features/lease. */
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { KEYS } from '../features/topics/support.ts'
import { type ContractDriver, type ContractWorld, stage } from './world.ts'

const PATIENT = { probeIntervalMs: 1000, probeTimeoutMs: 500, suspicionFactor: 4 }
const THREE_VOTERS = { voters: ['a', 'b', 'c'], leaseMs: 1000 }
const ONE_VOTER = { voters: ['a'], leaseMs: 1000 }

/** The next term of any of these leases, with the tokens that all of them read as it begins. */
function nextTerm(leases) {
  return new Promise<any>((resolve) => {
    for (const [holder, lease] of leases.entries()) {
      lease.once('gain', (term) => resolve({ ...term, holder, tokens: leases.flatMap(({ token }) => token ?? []) }))
    }
  })
}

export function leaseContract(driver: ContractDriver): void {
  describe(`a lease over ${driver.title}`, () => {
    let world: ContractWorld
    const { first, trio } = stage(() => world)

    beforeEach(() => {
      world = driver.open()
    })

    afterEach(() => world.end())

    describe.each(KEYS)('%s', (_title, keys) => {
      it.each(['release', 'leave', 'close', 'kill'])('moves on with a higher token after %s', async (ending) => {
        const clusters = await trio({ ...PATIENT, ...keys })
        const leases = clusters.map((cluster) => cluster.lease('job', THREE_VOTERS))
        const before = await world.settle(nextTerm(leases))
        expect(before.tokens).toEqual([before.token])

        const [cluster, lease] = [clusters[before.holder], leases[before.holder]]
        const following = nextTerm(leases)
        if (ending === 'kill') {
          await world.kill(cluster)
        } else {
          const ended = ending === 'release' ? lease.release() : cluster[ending]()
          expect([lease.token, before.signal.aborted]).toEqual([undefined, true])
          await world.settle(ended)
        }

        const after = await world.settle(following)
        expect(after.holder).not.toBe(before.holder)
        expect(after.token).toBeGreaterThan(before.token)
        expect(after.tokens).toEqual([after.token])
      })
    })

    it('may be requested before start(), and saves a token above the stored one before granting it', async () => {
      const saved = [Number.MAX_SAFE_INTEGER - 1000]
      const store = { load: async () => saved[0], save: async (token) => void saved.push(token) }
      const a = world.make({ name: 'a' })
      const lease = a.lease('job', { ...ONE_VOTER, store })
      expect(lease.token).toBeUndefined()
      const [{ token }] = await world.settle(Promise.all([nextTerm([lease]), a.start()]))
      expect(token).toBeGreaterThan(saved[0])
      expect(saved).toContain(token)
    })

    it('competes again through a new handle after release(), even one before start()', async () => {
      const a = world.make({ name: 'a' })
      const released = a.lease('job', ONE_VOTER)
      expect(a.lease('job', ONE_VOTER)).toBe(released)
      await world.settle(Promise.all([released.release(), a.start()]))
      const term = await world.settle(nextTerm([released, a.lease('job', ONE_VOTER)]))
      expect(term).toMatchObject({ holder: 1, tokens: [term.token] })
    })

    it('has no holder without a majority, and names the missing voters', async () => {
      const a = await first()
      const lease = a.lease('job', { voters: ['a', 'absent-1', 'absent-2'], leaseMs: 500 })
      const warning = await world.settle(new Promise((resolve) => a.on('warning', resolve)))
      expect(warning).toMatchObject({ code: 'ROLLCALL_LEASE', message: expect.stringMatching(/absent-1.*absent-2/) })
      expect(lease.token).toBeUndefined()
    })

    it.each(['leave', 'close'])('is refused once %s() is called', async (ending) => {
      const a = await first()
      const ended = a[ending]()
      expect(() => a.lease('job', ONE_VOTER)).toThrow(expect.objectContaining({ code: 'ROLLCALL_STATE' }))
      await world.settle(ended)
    })
  })
}

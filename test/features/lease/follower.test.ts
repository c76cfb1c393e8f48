import { describe, expect, it } from 'vitest'
import { Ballot } from '../../../src/features/lease/ballot.ts'
import { Follower } from '../../../src/features/lease/follower.ts'
import { resolveSettings } from '../../../src/features/lease/settings.ts'
import { SharedTerm } from '../../../src/features/lease/shared-term.ts'
import { KEYS, LeaseWorld } from './world.ts'

const LEASE_MS = 1000
const REAL = { name: 'real', token: 7, remainingMs: 800 }
const FORGED = { name: 'forged', token: Number.MAX_SAFE_INTEGER, remainingMs: 0xff_ff_ff_ff }

/** A follower that polls the voter `v`. */
function following() {
  const settings = resolveSettings('job', { voters: ['v'], leaseMs: LEASE_MS })
  const state = { now: 0, holder: undefined }
  const emit = ({ holder }) => (state.holder = holder?.name)
  const wallClock = () => state.now
  const follower = new Follower({ settings, shared: new SharedTerm(), wallClock, toServiceTime: (at) => at, emit })
  return {
    reply(holder, { voter = 'v', ...fields } = {}) {
      const ballot = new Ballot(settings, { round: 2, action: 'poll', token: 0 }, 0, state.now, state.now)
      follower.onReply(voter, { round: 2, verdict: 'taken', waitMs: 900, holder, ...fields }, ballot, state.now)
    },
    notice: (holder) => follower.onNotice('v', holder, state.now),
    holderAfter(ms) {
      follower.hint.expire((state.now += ms))
      return state.holder
    },
  }
}

describe('A report of the holder', () => {
  it.each([
    ['a forged term', FORGED],
    ['a forged release', { ...FORGED, remainingMs: 0 }],
  ])('hides the real one for at most leaseMs after %s', (_what, forged) => {
    const { reply, holderAfter } = following()
    reply(REAL)
    reply(forged, { waitMs: 0xff_ff_ff_ff })
    for (let poll = 0; poll < 2; poll++) {
      holderAfter(LEASE_MS / 2)
      reply(REAL)
    }
    expect(holderAfter(0)).toBe('real')
  })

  it.each([
    ['a member that is no voter', { voter: 'x' }],
    ['an earlier ballot', { round: 1 }],
    ['a voter whose vote is free', { verdict: 'granted', waitMs: 0 }],
    ['a voter whose vote is running out', { waitMs: 70 }],
  ])('is ignored from %s', (_whom, fields) => {
    const { reply, holderAfter } = following()
    reply(REAL, fields)
    expect(holderAfter(0)).toBeUndefined()
  })

  it('in a late notice neither revives a term nor begins one', () => {
    const { reply, notice, holderAfter } = following()
    reply(REAL)
    holderAfter(850)
    notice(REAL)
    expect(holderAfter(0)).toBeUndefined()
    holderAfter(150)
    notice({ ...REAL, token: 8 })
    expect(holderAfter(0)).toBeUndefined()
  })
})

describe('lease.holder', () => {
  it.each([
    ['blockService', { thread: true, keys: KEYS }],
    ['suspend', {}],
    ['pause', {}],
  ])('expires on a member during %s', async (fault, options) => {
    const overrides = { w: { candidate: false } }
    await using world = new LeaseWorld({
      voters: ['a'],
      members: ['a', 'w'],
      leaseMs: LEASE_MS,
      overrides,
      options: () => options,
    })
    await world.sim.run(2345)
    const lease = world.leases.get('w')
    expect(lease.holder).toBe('a')
    world.sim[fault]('w', 2 * LEASE_MS)
    world.sim.vanish('a')
    await world.sim.run(LEASE_MS)
    expect(lease.holder).toBeUndefined()
    await world.sim.run(LEASE_MS + 3)
    expect(lease.holder).toBeUndefined()
  })
})

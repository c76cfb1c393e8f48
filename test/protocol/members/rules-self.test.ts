/** What `MemberRules` does with claims about this very member. */
import { describe, expect, it } from 'vitest'
import { saysLiving } from '../../../src/protocol/members/precedence.ts'
import { type ClaimState, type Incarnation, INCARNATION_LIMIT } from '../../../src/protocol/types.ts'
import { at, claim, type ClaimParts, instance, STRANGE, type Tables, tables, update, words } from '../support.ts'

const NOW = at(1000)
const LIFE = 0xa

/** Its first incarnation is 5. */
function self(parts: ClaimParts = {}): ReturnType<typeof claim> {
  const said = claim('a', { life: LIFE, incarnation: 5, ...parts })
  return said.incarnation === 5 || !saysLiving(said) ? said : { ...said, first: 5 as Incarnation }
}

function rig(options: { readonly announced?: boolean } = {}): Tables {
  return tables({ self: self(), ...options })
}

/** Another process of the same name, somewhere else. */
function namesake(parts: ClaimParts): ReturnType<typeof update> {
  return update('a', { life: 0xb, address: STRANGE, ...parts })
}

function queued(table: Tables): readonly string[] {
  return table.queued().map((each) => words(each.claim))
}

describe('C3 A member that hears itself accused', () => {
  it.each<[ClaimState, ...string[]]>([['suspect'], ['failed', 'removed'], ['left', 'removed']])('of its present incarnation raises above it: %s', (state, ...told) => {
    const table = rig()
    expect(table.memberRules.take(update('a', { life: LIFE, incarnation: 5, state }), NOW, true)).toBe('refuted')
    expect(table.memberRules.self).toEqual(self({ incarnation: 6 }))
    expect([table.told(), queued(table), table.counters.refutations]).toEqual([[...told, 'self alive 6'], ['a alive 6'], 1])
    expect(table.members.get('a')?.claim).toEqual(self({ incarnation: 6 }))
  })

  it('of an incarnation that it never had raises above that one', () => {
    const table = rig()
    table.memberRules.take(update('a', { life: LIFE, incarnation: 40, state: 'failed' }), NOW, true)
    expect([table.told(), queued(table)]).toEqual([['removed', 'self alive 41'], ['a alive 41']])
  })

  it('of an older incarnation need not raise: the accuser is told', () => {
    const table = rig()
    expect(table.memberRules.take(update('a', { life: LIFE, incarnation: 4, state: 'failed' }), NOW, true)).toBe('stale')
    expect([table.told(), queued(table)]).toEqual([['removed'], []])
  })

  it('is told once that it was removed, however often it hears that', () => {
    const table = rig()
    for (let times = 0; times < 3; times++) {
      table.memberRules.take(update('a', { life: LIFE, incarnation: 5, state: 'suspect' }), NOW, true)
      table.memberRules.take(update('a', { life: LIFE, incarnation: 5, state: 'failed' }), NOW, true)
    }
    table.memberRules.take(update('a', { life: LIFE, incarnation: 6, state: 'failed' }), NOW, true)
    expect(table.told()).toEqual(['self alive 6', 'removed', 'removed', 'self alive 7'])
  })

  it('is never an event about self to users, nor a peer', () => {
    const table = rig()
    table.memberRules.take(update('a', { life: LIFE, incarnation: 9, state: 'suspect' }), NOW, true)
    expect([table.told(), table.members.size, table.rotation.size]).toEqual([['self alive 10'], 1, 0])
  })

  it('hears its own words without more ado', () => {
    const table = rig()
    expect(table.memberRules.take({ claim: self(), accuser: undefined, refused: false }, NOW, true)).toBe('known')
    expect([table.told(), queued(table)]).toEqual([[], []])
  })
})

describe('Another life of this member’s name', () => {
  it.each<[string, ClaimParts, number]>([
    ['has failed', { state: 'failed' }, 1008],
    ['has left', { state: 'left' }, 1008],
    ['was at this very address', { address: self().address }, 9],
  ])('N2 that %s is raised above at once', (_, parts, incarnation) => {
    for (const announced of [true, false]) {
      const table = rig({ announced })
      expect(table.memberRules.take(namesake({ incarnation: 8, ...parts }), NOW, true)).toBe('refuted')
      expect([table.told(), queued(table)]).toEqual([[`self alive ${incarnation}`], announced ? [`a alive ${incarnation}`] : []])
    }
  })

  it('N5 that lives elsewhere and is newer is to be asked, and nothing is said meanwhile', () => {
    for (const announced of [true, false]) {
      const table = rig({ announced })
      expect(table.memberRules.take(namesake({ incarnation: 8 }), NOW, true)).toBe('namesake')
      expect([table.told(), queued(table), table.memberRules.self]).toEqual([[], [], self()])
    }
  })

  it('N3 that lives elsewhere and is older only has to be asked by a newcomer: it was there first', () => {
    expect(rig({ announced: false }).memberRules.take(namesake({ incarnation: 3 }), NOW, true)).toBe('namesake')
    expect(rig({ announced: true }).memberRules.take(namesake({ incarnation: 3 }), NOW, true)).toBe('stale')
  })

})

describe('N6 A clone of this life', () => {
  it.each<[string, ClaimParts]>([
    ['the same number', { incarnation: 5, address: STRANGE }],
    ['the same number, and other metadata', { incarnation: 5, metadata: 7 }],
    ['a higher number', { incarnation: 8, address: STRANGE }],
  ])('that says %s with contents of its own makes this one another life, above it', (_, parts) => {
    const table = rig()
    const number = Math.max(5, parts.incarnation ?? 0) + 1
    expect(table.memberRules.take(update('a', { life: LIFE, ...parts }), NOW, true)).toBe('refuted')
    expect(table.memberRules.self).toEqual({ ...self({ incarnation: number }), instance: instance(0xfeed) })
    expect([table.told(), queued(table), table.counters.renewals]).toEqual([['namesake a', `self alive ${number}`], [`a alive ${number}`], 1])
  })

  it('that claims an older number is only told that it is stale', () => {
    const table = rig()
    expect(table.memberRules.take(update('a', { life: LIFE, incarnation: 4, address: STRANGE }), NOW, true)).toBe('stale')
    expect(table.counters.renewals).toBe(0)
  })
})

describe('N4 A newcomer', () => {
  it('is not told to others before its name is settled', () => {
    const table = rig({ announced: false })
    table.memberRules.raise({ metadata: Uint8Array.of(9) }, 5 as Incarnation, NOW)
    expect([table.told(), queued(table)]).toEqual([['self alive 6'], []])
    expect(table.memberRules.announced).toBe(false)
    table.memberRules.announceSelf(NOW)
    const [said, ...others] = table.queued()
    expect([said?.claim, others]).toMatchObject([{ incarnation: 6, first: 5, metadata: Uint8Array.of(9) }, []])
    expect(table.memberRules.announced).toBe(true)
  })

  it('is announced once', () => {
    const table = rig({ announced: true })
    table.memberRules.announceSelf(NOW)
    expect(queued(table)).toEqual([])
  })
})

describe('A member that claims itself anew', () => {
  it('C2 does so one above what it said before: one number never has two contents', () => {
    const table = rig()
    table.memberRules.raise({ metadata: Uint8Array.of(7) }, 0 as Incarnation, NOW)
    expect(table.memberRules.self).toEqual(self({ incarnation: 6, metadata: 7 }))
    table.memberRules.raise({ address: STRANGE }, 0 as Incarnation, NOW)
    expect(table.memberRules.self).toEqual(self({ incarnation: 7, metadata: 7, address: STRANGE }))
    expect([table.told(), queued(table)]).toEqual([['self alive 6', 'self alive 7'], ['a alive 7']])
  })

  it.each([[8, 9], [5, 6], [3, 6]])('C2 does so above what it is to overrule: above %i it goes on at %i', (overruled, incarnation) => {
    const table = rig()
    expect(table.memberRules.raise({}, overruled as Incarnation, NOW)).toBe(true)
    expect(table.told()).toEqual([`self alive ${incarnation}`])
  })

  it('C2 says nothing beyond the last of 48 bits: the same number again would have two contents', () => {
    const table = rig()
    expect(table.memberRules.raise({}, (INCARNATION_LIMIT - 1) as Incarnation, NOW)).toBe(true)
    const last = table.memberRules.self
    table.told()
    expect(table.memberRules.raise({ metadata: Uint8Array.of(9) }, INCARNATION_LIMIT as Incarnation, NOW)).toBe(false)
    expect([last.incarnation, table.memberRules.self, table.told()]).toEqual([INCARNATION_LIMIT, last, []])
    expect(table.memberRules.take(update('a', { life: LIFE, incarnation: INCARNATION_LIMIT, state: 'failed' }), NOW, true)).toBe('known')
    expect([table.told(), table.counters.refutations]).toEqual([['removed'], 0])
  })

  it('D2 says that it leaves at the incarnation that it has, without metadata', () => {
    const table = rig()
    table.memberRules.depart(NOW)
    // It delivers the leave itself (D1), so that is only piggybacked.
    expect(table.queued()).toEqual([])
    expect(table.queue.piggyback.drain()).toEqual([{ claim: self({ state: 'left' }), accuser: undefined, refused: false }])
    expect(table.told()).toEqual(['self left 5'])
  })

  it('D3 refutes nothing once it has said that it leaves', () => {
    const table = rig()
    table.memberRules.depart(NOW)
    table.told()
    for (const heard of [update('a', { life: LIFE, incarnation: 9, state: 'failed' }), namesake({ incarnation: 9 })]) {
      expect(table.memberRules.take(heard, NOW, true)).toBe('known')
    }
    expect([table.told(), table.memberRules.self]).toEqual([[], self({ state: 'left' })])
  })
})

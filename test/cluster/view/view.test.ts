import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { changed, type Member, memberOf } from '../../../src/cluster/view/member.ts'
import type { Admit } from '../../../src/cluster/options.ts'
import { Admission, type MemberEvent, SortedList, View } from '../../../src/cluster/view/view.ts'
import type { PeerEvent } from '../../../src/protocol/outbox.ts'
import type { RollcallError } from '../../../src/errors.ts'
import type { Claim } from '../../../src/protocol/types.ts'
import { claim, type ClaimParts, instance } from '../../protocol/support.ts'
import { Town } from '../virtual-clusters.ts'

/** The view of `m`, which reads one byte of metadata and refuses 0. */
function view(admits: (member: Member<number>) => boolean = () => true): View<number> {
  const read = ({ metadata }: Claim): { readonly metadata: number } | undefined => {
    const [byte = 0] = metadata ?? []
    return byte === 0 ? undefined : { metadata: byte }
  }
  return new View<number>(memberOf(claim('m'), 'alive', 1), { read, admits }, { observes: false })
}

function event(type: Exclude<PeerEvent['type'], 'leave'>, name: string, parts: ClaimParts = {}): PeerEvent {
  return { type, claim: claim(name, { metadata: 1, ...parts }), accuser: 'm', returns: 0 }
}

function leave(name: string, reason: 'left' | 'failed' | 'replaced'): PeerEvent {
  return { type: 'leave', claim: claim(name), reason }
}

/** In few words: `join b alive 1`, the last number the metadata. */
function words(told: MemberEvent<number> | undefined): string {
  return told === undefined ? 'nothing' : `${told.type} ${told.member.name} ${told.member.state} ${told.member.metadata}`
}

function story(shown: View<number>, ...events: readonly PeerEvent[]): readonly string[] {
  return events.map((each) => words(shown.take(each)))
}

function names(members: readonly { readonly name: string }[]): string {
  return members.map(({ name }) => name).join('')
}

describe('The view', () => {
  it('asks about who would join, as it would be shown, and hides who is not admitted until it changes', () => {
    const asked: string[] = []
    const shown = view(({ name, metadata }) => asked.push(`${name} ${metadata}`) > 0 && metadata !== 2)
    const told = story(shown, event('join', 'b', { metadata: 2 }), event('suspect', 'b'), event('update', 'b', { metadata: 3 }),
      event('update', 'b', { metadata: 2 }), leave('b', 'failed'), event('join', 'b', { metadata: 2 }), leave('b', 'failed'))
    expect(told).toEqual(['nothing', 'nothing', 'join b alive 3', 'update b alive 2', 'leave b failed 2', 'nothing', 'nothing'])
    expect(asked).toEqual(['b 2', 'b 3', 'b 2'])
  })

  it('begins with self alone', () => {
    const shown = view()
    expect([names(shown.members()), names(shown.peers()), shown.size]).toEqual(['m', '', 1])
    expect(shown.get('m')).toBe(shown.self)
    expect(shown.get('b')).toBeUndefined()
  })

  it('is sorted by name, self among the others, by the units of the text and not by a language', () => {
    const shown = view()
    for (const name of ['z', 'ä', 'b', 'B', 'n']) shown.take(event('join', name))
    expect([names(shown.members()), names(shown.peers()), shown.size]).toEqual(['Bbmnzä', 'Bbnzä', 6])
  })

  it('is the same frozen array until something changes, and another one after that', () => {
    const shown = view()
    shown.take(event('join', 'b'))
    const [members, peers] = [shown.members(), shown.peers()]
    expect([Object.isFrozen(members), Object.isFrozen(peers)]).toEqual([true, true])
    expect([shown.members(), shown.peers()]).toEqual([members, peers])
    expect([shown.members() === members, shown.peers() === peers]).toEqual([true, true])
    shown.take(event('suspect', 'b'))
    expect([shown.members() === members, shown.peers() === peers]).toEqual([false, false])
    expect(members.map(({ state }) => state)).toEqual(['alive', 'alive'])
  })

  it('stays the same array where an event shows nothing, and the peers where only self changed', () => {
    const shown = view()
    shown.take(event('join', 'b'))
    const [members, peers] = [shown.members(), shown.peers()]
    const unseen = [event('join', 'c', { metadata: 0 }), leave('c', 'failed'), event('suspect', 'c')]
    expect(story(shown, ...unseen)).toEqual(['nothing', 'nothing', 'nothing'])
    expect(shown.members()).toBe(members)
    shown.self = memberOf(claim('m', { incarnation: 2 }), 'alive', 7)
    expect(shown.members().map(({ metadata }) => metadata)).toEqual([1, 7])
    expect([shown.members() === members, shown.peers() === peers]).toEqual([false, true])
  })

  it('changes before the event is told, and hands over snapshots of before and after', () => {
    const shown = view()
    expect(story(shown, event('join', 'b'), event('suspect', 'b'), event('recover', 'b', { incarnation: 2 }))).toEqual(
      ['join b alive 1', 'suspect b suspect 1', 'recover b alive 1'])
    const before = shown.get('b')
    const told = shown.take(event('update', 'b', { incarnation: 3, metadata: 9 }))
    expect(told).toEqual({ type: 'update', member: shown.get('b'), previous: before })
    expect(shown.get('b')).toMatchObject({ metadata: 9, incarnation: 3 })
    expect(before).toMatchObject({ metadata: 1, incarnation: 2 })
  })

  it('shows who leaves in the state that is the reason for it, and no longer has it', () => {
    const shown = view()
    for (const reason of ['left', 'failed', 'replaced'] as const) {
      expect(story(shown, event('join', 'b'), leave('b', reason))).toEqual(['join b alive 1', `leave b ${reason} 1`])
    }
    expect([shown.get('b'), shown.size, names(shown.peers())]).toEqual([undefined, 1, ''])
  })

  it('keeps a suspected member suspected when it says something new about itself', () => {
    const shown = view()
    const events = [event('join', 'b'), event('suspect', 'b'), event('update', 'b', { metadata: 2 }), event('recover', 'b')]
    expect(story(shown, ...events)).toEqual(['join b alive 1', 'suspect b suspect 1', 'update b suspect 2', 'recover b alive 2'])
  })
})

describe('A member whose metadata is refused', () => {
  const refused = { metadata: 0 }

  it('is hidden, whatever happens to it', () => {
    const shown = view()
    const events = (['join', 'suspect', 'recover', 'update'] as const).map((type) => event(type, 'b', refused))
    expect(story(shown, ...events, leave('b', 'left'))).toEqual(Array.from({ length: 5 }, () => 'nothing'))
    expect([shown.size, shown.get('b')]).toEqual([1, undefined])
  })

  it('joins when it says something that can be read', () => {
    const shown = view()
    expect(story(shown, event('join', 'b', refused), event('update', 'b', { metadata: 5 }), leave('b', 'failed'))).toEqual(
      ['nothing', 'join b alive 5', 'leave b failed 5'])
  })

  it('joins as suspected where it is, and is not suspected or found alive a second time', () => {
    const shown = view()
    const hidden = [event('join', 'b', refused), event('suspect', 'b', refused)]
    expect(story(shown, ...hidden)).toEqual(['nothing', 'nothing'])
    const suspected = [event('update', 'b', { metadata: 5, state: 'suspect' }), event('suspect', 'b', { state: 'suspect' })]
    expect(story(shown, ...suspected)).toEqual(['join b suspect 5', 'nothing'])
    expect(story(shown, event('recover', 'b'))).toEqual(['recover b alive 5'])
    const refuted = [event('update', 'b', { metadata: 5 }), event('recover', 'b')]
    expect(story(view(), ...hidden, ...refuted)).toEqual(['nothing', 'nothing', 'join b alive 5', 'nothing'])
  })

  it('keeps the last that could be read once it is shown, and nothing is told', () => {
    const shown = view()
    expect(story(shown, event('join', 'b', { metadata: 5 }), event('update', 'b', refused))).toEqual(['join b alive 5', 'nothing'])
    expect(shown.get('b')?.metadata).toBe(5)
    expect(story(shown, event('suspect', 'b', refused), leave('b', 'failed'))).toEqual(['suspect b suspect 5', 'leave b failed 5'])
  })

  it('is still told of at another address', () => {
    const shown = view()
    shown.take(event('join', 'b', { metadata: 5 }))
    const told = shown.take(event('update', 'b', { metadata: 0, incarnation: 2, address: { host: '10.0.3.7', port: 80 } }))
    expect(words(told)).toBe('update b alive 5')
    expect(shown.get('b')).toMatchObject({ address: '10.0.3.7:80', metadata: 5, incarnation: 2 })
  })
})

const candidate = memberOf(claim('b', { address: { host: '10.0.0.2', port: 2 } }), 'alive', null)

/** What comes of asking about one member: the answer, what was counted, and the warnings. */
function asked(admit: Admit<null> | undefined): { readonly admitted: boolean; readonly refused: number; readonly warnings: readonly RollcallError[] } {
  const refused = { metadata: 0, members: 0 }
  const warnings: RollcallError[] = []
  const admission = new Admission<null>({ readMetadata: undefined, admit }, refused, { warn: (_, make) => warnings.push(make()) })
  return { admitted: admission.admits(candidate), refused: refused.members, warnings }
}

describe('Admission', () => {
  it('is open to all where nobody is asked', () => {
    expect(asked(undefined)).toEqual({ admitted: true, refused: 0, warnings: [] })
  })

  it('admits who is admitted, and hands over the member as it would be shown', () => {
    const seen: unknown[] = []
    expect(asked((candidate) => seen.push(candidate) > 0)).toEqual({ admitted: true, refused: 0, warnings: [] })
    expect(seen).toEqual([candidate])
  })

  it.each<[string, unknown, string]>([
    ['false', () => false, 'false'],
    ['a promise', async () => true, 'a promise instead of true or false'],
    ['a promise that rejects', () => Promise.reject(new Error('too late')), 'a promise instead of true or false'],
    ['nothing', () => undefined, 'undefined instead of true or false'],
    ['1', () => 1, '1 instead of true or false'],
  ])('keeps out, counts and warns where the answer is %s', (_, admit, how) => {
    const { warnings, ...rest } = asked(admit as Admit<null>)
    expect(rest).toEqual({ admitted: false, refused: 1 })
    expect(warnings).toEqual([expect.objectContaining({ code: 'ROLLCALL_REFUSED', message: `"b" at 10.0.0.2:2 stays hidden: admit returned ${how}` })])
  })

  it('keeps out where the answer is an exception, which the warning carries', () => {
    const cause = new Error('no idea')
    const { admitted, warnings } = asked(() => {
      throw cause
    })
    expect([admitted, warnings]).toEqual([false, [expect.objectContaining({ code: 'ROLLCALL_REFUSED', cause })]])
  })
})

describe('A cluster that does not admit everybody', () => {
  it('hides whom it does not admit, warns once, asks again when that one changes, and shows it from then on', async () => {
    const town = new Town()
    const first = town.make('m0', { admit: ({ metadata }) => metadata === 'welcome' })
    await town.settled(first.start())
    const told: string[] = []
    first.on('join', ({ name }) => told.push(`join ${name}`)).on('leave', ({ name }) => told.push(`leave ${name}`))
    first.on('warning', ({ code }) => told.push(code)).on('suspect', ({ name }) => told.push(`suspect ${name}`))
    const second = town.make('m1', { seeds: [first.self.address], metadata: 'hello' })
    const third = town.make('m2', { seeds: [first.self.address], metadata: 'welcome' })
    await town.settled(second.start())
    await town.settled(third.start())
    await town.run(5000)
    expect(told).toEqual(['ROLLCALL_REFUSED', 'join m2'])
    expect([first.member('m1'), first.size, first.stats().members.alive]).toEqual([undefined, 2, 2])
    expect(third.members()).toHaveLength(3)
    await town.settled(second.setMetadata('hello again'))
    expect(first.stats().refused.members).toBe(2)
    await town.settled(second.setMetadata('welcome'))
    await town.settled(second.setMetadata('changed my mind'))
    expect(told).toEqual(['ROLLCALL_REFUSED', 'join m2', 'join m1'])
    expect(first.member('m1')?.metadata).toBe('changed my mind')
    await town.settled(second.leave())
    await town.run(1000)
    expect(told.at(-1)).toBe('leave m1')
  })
})

const NAMES = ['a', 'B', 'b', 'ba', 'z', 'ä', '10', '9']
const listSteps = fc.array(fc.record({ what: fc.constantFrom('put', 'remove', 'read'), name: fc.constantFrom(...NAMES) }), { maxLength: 60, size: 'max' })

function inOrder(held: ReadonlyMap<string, Member<number>>): readonly (Member<number> | undefined)[] {
  return [...held.keys()].sort().map((name) => held.get(name))
}

describe('A sorted list', () => {
  it('gives what was put and not removed, the latest of each name, in order, whenever it is read', async () => {
    await fc.assert(fc.property(fc.subarray(NAMES), listSteps, (first, script) => {
      const held = new Map(first.map((name) => [name, memberOf(claim(name), 'alive', 0)]))
      const list = new SortedList<number>(() => [...held.values()])
      for (const [number, { what, name }] of script.entries()) {
        if (what === 'put') {
          held.set(name, memberOf(claim(name), 'alive', number))
          list.put(held.get(name) as Member<number>)
        } else if (what === 'remove' && held.delete(name)) list.remove(name)
        else expect(list.members).toEqual(inOrder(held))
      }
      expect(list.members).toEqual(inOrder(held))
    }))
  })

  it('changes nothing that it has given', () => {
    const b = memberOf(claim('b'), 'alive', 0)
    const list = new SortedList<number>(() => [b])
    const before = list.members
    expect(list.members).toBe(before)
    list.put(memberOf(claim('a'), 'alive', 0))
    list.remove('b')
    expect([before, Object.isFrozen(before)]).toEqual([[b], true])
    expect(list.members.map(({ name }) => name)).toEqual(['a'])
  })
})

describe('A member', () => {
  it('shows the life, where it is reached, and what was made of its metadata, but not what only the protocol needs', () => {
    const address = { host: '10.0.3.7', port: 80 }
    expect(memberOf(claim('b', { life: 2, incarnation: 7, address }), 'suspect', { role: 'api' })).toEqual({
      name: 'b', instance: instance(2), incarnation: 7, startedAtMs: 7, ...address, address: '10.0.3.7:80',
      state: 'suspect', metadata: { role: 'api' }, returns: 0,
    })
  })

  it('has an address that can be used as a seed, also over IPv6', () => {
    expect(memberOf(claim('b', { address: { host: '::1', port: 80 } }), 'alive', null).address).toBe('[::1]:80')
  })

  it('never changes: a change makes another one', () => {
    const before = memberOf(claim('b'), 'alive', 1)
    const after = changed(before, { state: 'left', metadata: 2 })
    expect([Object.isFrozen(before), Object.isFrozen(after)]).toEqual([true, true])
    expect(before).toMatchObject({ state: 'alive', metadata: 1 })
    expect(after).toEqual({ ...before, state: 'left', metadata: 2 })
  })
})

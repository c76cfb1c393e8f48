import { describe, expect, it } from 'vitest'
import { FEW_BROKEN_LINKS } from '../../../src/protocol/lifecycle/heal.ts'
import { addressOf, at, update } from '../support.ts'
import { Rig } from './rig.ts'

const REMOVAL = update('a', { life: 0xa, state: 'failed' })
const report = (bytes: number, isIntroduction = false) => ({ allowance: { bytes, questions: 0 }, isIntroduction })

/** `a` lists `b`, and has lost `x` and `y` together. It lost `old` long before. */
function partitioned() {
  const rig = new Rig()
  const [listed] = rig.parts.know('b')
  const [lost] = rig.lose(['x', 'y'], 100_000)
  rig.lose(['old'], 0)
  rig.nowMs = 110_213
  function comeBack() {
    rig.parts.memberRules.take(update('x', { incarnation: 2, metadata: new Uint8Array(100) }), rig.now, 'piggyback')
    rig.parts.heal.onReturn(lost, at(100_000), rig.now)
  }
  return { rig, listed, lost, comeBack, ...rig.parts }
}

describe('H6 A member that learns of its removal', () => {
  it.each([
    ['introduces itself to a failed accuser', report(1000), true, ['x']],
    ['does not if the packet is too short to pay for that', report(10), false, []],
    ['leaves the refutation to the ack if the packet is an introduction', report(1000, true), true, []],
  ])('%s', (_, given, isSent, pinged) => {
    const { rig, heal, lost, memberRules, queue } = partitioned()
    expect([heal.onOwnRemoval(REMOVAL, lost, given, rig.now), rig.pinged()]).toEqual([isSent, pinged])
    expect([memberRules.self.incarnation, queue.size, heal.phase]).toEqual([2, 0, 'idle'])
  })

  it('from a listed peer pings all peers and those lost lately, at most once an interval', () => {
    const { rig, heal, listed } = partitioned()
    heal.onOwnRemoval(REMOVAL, listed, report(Infinity), rig.now)
    expect(rig.pinged()).toEqual(['b', 'x', 'y'])
    expect([999, 1000].map((ms) => heal.takesRemovalFrom(listed, at(rig.nowMs + ms)))).toEqual([false, true])
  })

  it('introduces itself to a peer whose ack could not carry the refutation', () => {
    const { rig, heal, listed } = partitioned()
    heal.onClaimOwed(listed, rig.now)
    expect(rig.pinged()).toEqual(['b'])
  })
})

describe('H6 A returning peer', () => {
  it('starts a heal with those that were lost with it', () => {
    const { rig, heal, comeBack, listed } = partitioned()
    comeBack()
    expect([heal.phase, rig.pinged(), heal.takesRemovalFrom(listed, rig.now)]).toEqual(['healing', ['y'], false])
    rig.ack('y')
    expect(heal.phase).toBe('idle')
  })

  it('makes a member that was isolated ping its listed peers too', () => {
    const { rig, reach, comeBack } = partitioned()
    reach.heard(at(95_000))
    comeBack()
    expect(rig.pinged().toSorted()).toEqual(['b', 'x', 'y'])
  })

  it('and a member that joined meanwhile are told of each other', () => {
    const { rig, know, comeBack } = partitioned()
    know('n')[0].listingChangedAt = at(105_000)
    comeBack()
    expect(rig.pushed).toEqual([
      [addressOf('x'), 'n'],
      [addressOf('n'), 'x'],
    ])
  })

  it('has its refutation gossiped by a member that still suspects it', () => {
    const { rig, memberRules, queue } = partitioned()
    memberRules.take(update('b', { state: 'suspect' }), rig.now, false)
    memberRules.take(update('b', { incarnation: 2 }), rig.now, 'piggyback')
    expect(queue.has('b')).toBe(true)
  })
})

it.each([
  ['all were reached: nothing follows', {}, [], []],
  ['a few were missed: it gossips its claim', { missed: FEW_BROKEN_LINKS }, ['a'], []],
  ['more were missed: it repairs', { missed: FEW_BROKEN_LINKS + 1 }, [], [addressOf('y')]],
  ['the credit ran out: it repairs', { missed: 1, isUndelivered: true }, [], [addressOf('y')]],
  ['nobody acked: it gossips the returns', { missed: 1, isUndelivered: true, lastToAck: undefined }, ['x'], []],
])('H6 After a heal in which %s', (_, outcome, gossiped, compared) => {
  const { rig, heal, comeBack, queued } = partitioned()
  comeBack()
  heal.onOutcome({ missed: 0, isUndelivered: false, lastToAck: addressOf('y'), ...outcome }, rig.now)
  expect([heal.phase, queued().map(({ claim }) => claim.name), rig.compared]).toEqual(['idle', gossiped, compared])
})

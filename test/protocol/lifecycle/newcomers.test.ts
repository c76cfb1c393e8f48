import { describe, expect, it } from 'vitest'
import { MOST_REFERRALS } from '../../../src/protocol/lifecycle/newcomers.ts'
import { mergeList } from '../../../src/protocol/receive/list-merge.ts'
import { addressOf, at, claim, NO_DIGEST, update } from '../support.ts'
import { peerNames, Rig, sourceOf } from './rig.ts'

/** `a` has a list from `b`, which has acked. */
function newcomer(...silent: string[]) {
  const rig = new Rig({ announced: false })
  rig.list('b', ...silent)
  rig.run()
  rig.ack('b')
  return { rig, ...rig.parts }
}

describe('G10 A newcomer', () => {
  it.each([[[]], [['c']]])('compares its list with the source once, when acks stop; silent: %j', (silent) => {
    const { rig } = newcomer(...silent)
    rig.run(30)
    expect(rig.compared).toEqual([addressOf('b')])
    rig.run(5000)
    expect(rig.compared).toHaveLength(1)
  })

  it('takes discoveries only from its source, and only for ten seconds', () => {
    const { newcomers } = newcomer()
    const takes = (name, nowMs) => newcomers.takesDiscoveriesFrom(addressOf(name), at(nowMs))
    expect([takes('b', 9999), takes('c', 0), takes('b', 10_000)]).toEqual([true, false, false])
  })

  it('pings a member once that it learns of in both ways', () => {
    const { rig, newcomers } = newcomer()
    newcomers.onReferral(update('n'), 1000, rig.now)
    newcomers.onDiscovered({ source: sourceOf('b'), unvalidated: [update('n')], credit: 1000 }, rig.now)
    expect(rig.pinged()).toEqual(['n'])
    rig.ack('n')
    expect(rig.compared).toHaveLength(1)
  })

  it('leaves a silent one to a repair after a request timeout', () => {
    const { rig, newcomers, proofs } = newcomer()
    newcomers.onReferral(update('n'), 10_000, rig.now)
    rig.run(350)
    expect([rig.compared.length, proofs.isSilent(claim('n'), rig.now), newcomers.takesReferrals(rig.now)]).toEqual([
      2,
      true,
      false,
    ])
  })

  it('asks its source about a silent peer that the source no longer lists', () => {
    const { rig, members } = newcomer('c', 'd')
    rig.ack('d')
    mergeList(
      rig.parts,
      { updates: [], lacking: [members.get('c'), members.get('d')] },
      sourceOf('b'),
      'repair',
      rig.now,
    )
    expect(rig.pushed).toEqual([[addressOf('b'), 'c']])
  })
})

it('G10 A member refers a newcomer to the latest arrivals, if their lists differ', () => {
  const rig = new Rig()
  const { memberRules, members, newcomers } = rig.parts
  for (const name of [...peerNames(50), 'n']) memberRules.take(update(name), rig.now, 'piggyback')
  newcomers.refer(members.get('n'), members.digest(rig.now), rig.now)
  expect(rig.pushed).toEqual([])
  newcomers.refer(members.get('n'), NO_DIGEST, rig.now)
  expect(rig.pushed).toEqual(
    peerNames(50)
      .slice(-MOST_REFERRALS)
      .map((name) => [addressOf('n'), name]),
  )
})

import { describe, expect, it } from 'vitest'
import { peerOf } from '../../../src/protocol/gossip/introduction-run.ts'
import { leaveDigest, plainPing } from '../../../src/protocol/gossip/introduction.ts'
import { classify } from '../../../src/protocol/receive/classify.ts'
import { Rig } from '../lifecycle/rig.ts'
import { GOSSIP } from '../member.ts'
import { addressOf, claim, NO_DIGEST, ofKind, packet, sequence, STRANGE, update } from '../support.ts'

const PING = plainPing(claim('a', { life: 0xa }), sequence(1))

/** `a` lists `b` and `c`, and has removed `x`. */
function member() {
  const rig = new Rig()
  rig.parts.know('b', 'c')
  rig.lose(['x'])
  return rig
}

const classified = (received, from = addressOf(received.sender.name), rig = member()) =>
  classify(rig.parts, received, from, 100)

describe('The classification of a packet', () => {
  it.each([
    ['a member', packet(claim('b'), GOSSIP), undefined, ['verified', true, Infinity]],
    ['a member at another address', packet(claim('b'), GOSSIP), STRANGE, ['unverified', false, 300]],
    ['a possible replay', { ...packet(claim('b'), GOSSIP), isLate: true }, undefined, ['unverified', false, 300]],
    ['a new instance of a member', packet(claim('b', { life: 2 }), GOSSIP), undefined, ['unverified', false, 300]],
    ['an unknown sender that wants an ack', packet(claim('n'), PING), undefined, ['unverified', false, 200]],
    ['a failed peer', packet(claim('x'), GOSSIP), undefined, ['departed', true, 300]],
    [
      'a failed peer that has refuted',
      packet(claim('x', { incarnation: 2 }), GOSSIP),
      undefined,
      ['unverified', true, 300],
    ],
  ])('A1 gives the standing and allowance of %s', (_, received, from, expected) => {
    const { standing, isAtHome, allowance } = classified(received, from)
    expect([standing, isAtHome, allowance.bytes]).toEqual(expected)
  })

  const leave = (peers: number) =>
    packet(claim('b'), { ...PING, digest: leaveDigest(peers) }, update('b', { state: 'left' }))

  it.each([
    ['a newcomer', packet(claim('n'), PING, update('n')), [true, true]],
    ['an ordinary ping', packet(claim('n'), { ...PING, digest: NO_DIGEST }, update('n')), [false, false]],
    ['a claim about another', packet(claim('b'), PING, update('n')), [false, false]],
    ['a leaver that knows all peers', leave(2), [true, true]],
    ['a leaver that lacks one', leave(1), [true, false]],
  ])('G9 says whether gossip is needed for %s', (_, received, expected) => {
    const { isIntroduction, isSelfDelivered } = classified(received)
    expect([isIntroduction, isSelfDelivered]).toEqual(expected)
  })

  it('reports a removal only of this very instance', () => {
    const reports = (parts) => classified(packet(claim('b'), GOSSIP, update('a', parts))).reportsRemoval
    expect([{ life: 0xa, state: 'failed' }, { life: 0xa, state: 'suspect' }, { state: 'failed' }].map(reports)).toEqual(
      [true, false, false],
    )
  })

  it('finds the introduction that an ack is for, and changes nothing', () => {
    const rig = member()
    const { introductions, members } = rig.parts
    introductions.add([peerOf(members.get('b'))], 1000, rig.now)
    const ack = { kind: 'ack', sequence: ofKind(rig.run(), 'ping')[0].message.sequence, digest: NO_DIGEST }
    const acks = [packet(claim('b'), ack), packet(claim('c'), { ...ack, relayed: claim('b') }), packet(claim('c'), ack)]
    expect(acks.map((each) => classified(each, STRANGE, rig).recipient?.claim.name)).toEqual(['b', 'b', undefined])
    expect([introductions.awaits(claim('b')), rig.run()]).toEqual([true, []])
  })
})

import { expect, it } from 'vitest'
import { Member } from '../member.ts'
import { claim, LAN, NO_DIGEST, packet, update } from '../support.ts'

it('V1 A relayed ack validates no address, since the helper could have forged it', () => {
  const a = new Member(LAN, 'b')
  a.gossip('b', update('n'))
  const [{ sequence }] = a.pingsTo('n')
  const { name, instance, incarnation } = claim('n')
  a.hear(packet(claim('b'), { kind: 'ack', sequence, relayed: { name, instance, incarnation }, digest: NO_DIGEST }))
  expect(a.engine.peerAddresses).toEqual([claim('b').address])
  expect(a.storyOf('n')).toEqual([])
  a.ack('n', sequence)
  expect(a.storyOf('n')).toEqual(['join n'])
})

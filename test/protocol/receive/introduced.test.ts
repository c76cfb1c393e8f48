/** The recipient's side of an introduction. */
import { expect, it } from 'vitest'
import { isIntroduction, plainPing } from '../../../src/protocol/gossip/introduction.ts'
import { peerNames } from '../lifecycle/rig.ts'
import { Member } from '../member.ts'
import { claim, LAN, ofKind, packet, read, sequence, update } from '../support.ts'

it.each([
  [1, 'in the ack', [1, 0]],
  [512, 'once it has validated the sender', [0, 1]],
])('G7 A removed member with %i B of metadata refutes %s', (bytes, _, expected) => {
  const a = new Member(LAN, 'b', 'c')
  a.input((engine, now) => engine.setMetadata(new Uint8Array(bytes), now))
  a.answering.delete('b')
  a.run(20_113)
  a.sent.length = 0
  const back = update('b', { incarnation: 2 })
  const removal = update('a', { life: 0xa, incarnation: a.engine.self.incarnation, state: 'failed' })
  a.hear(packet(back.claim, plainPing(a.engine.self, sequence(1)), back, removal))
  const [ack] = ofKind(a.sent, 'ack')
  a.ack('b', ack.message.counterPing)
  const introductions = a.sent.filter((sent) => isIntroduction(read(sent.packet)))
  expect([ack.packet.updates.length, introductions.length]).toEqual(expected)
})

it('V1 The few retries that an introduction pays for outlast a short outage of a newcomer in a crowd', () => {
  const a = new Member(LAN)
  const claims = [a.engine.self, ...peerNames(24).map((name) => claim(name))]
  a.input((engine, now) => engine.startAmong(claims, now, { hasSeeds: false }))
  const began = a.nowMs
  a.hear(packet(claim('n'), plainPing(a.engine.self, sequence(1)), update('n', { metadata: new Uint8Array(20) })))
  a.run(900)
  expect(a.pingsTo('n').at(-1).atMs - began).toBeGreaterThan(400)
})

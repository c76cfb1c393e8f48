import { expect, it } from 'vitest'
import type { Address, Message } from '../../src/protocol/types.ts'
import { Member } from './member.ts'
import { addressOf, claim, CODEC, instance, LAN, NO_DIGEST, ofKind, packet, sequence, STRANGE, update } from './support.ts'
import { World } from './world.ts'

/** What the ack to a ping of `name` from there says of where that is. */
function seenBy(a: Member, name: string, from: Address): Pick<Extract<Message, { kind: 'ack' }>, 'seen' | 'unreached'> {
  const already = a.sent.length
  a.hear(packet(claim(name), { kind: 'ping', sequence: sequence(1), target: 'a', targetInstance: instance(0xa), digest: NO_DIGEST }), from)
  const [{ message: { seen, unreached } }] = ofKind(a.sent.slice(already), 'ack') as [ReturnType<typeof ofKind<'ack'>>[number]]
  return { seen, unreached }
}

it('V4 A member that asks from another address than its own is told where it is seen, and whether its own has been silent', () => {
  const a = new Member(LAN)
  // It has them from a list, so it has not asked them yet.
  a.input((engine, now) => engine.startAmong([claim('b'), claim('c')], now, { hasSeeds: false }))
  a.answering.add('b')
  expect(seenBy(a, 'c', addressOf('c'))).toEqual({})
  expect(seenBy(a, 'c', STRANGE)).toEqual({ seen: STRANGE })
  a.run(3500)
  expect(seenBy(a, 'c', STRANGE)).toEqual({ seen: STRANGE, unreached: true })
  a.answering.delete('b')
  a.run(3500)
  // It has answered at its address before, so that one is right.
  expect(seenBy(a, 'b', STRANGE)).toEqual({ seen: STRANGE })
})

it('V4 A member that has moved to where it does not answer is told so, though it asks from its former address', () => {
  const a = new Member(LAN, 'b')
  a.answering.delete('b')
  a.gossip('b', update('b', { incarnation: 2, address: STRANGE }))
  expect(seenBy(a, 'b', addressOf('b'))).toEqual({})
  a.run(600)
  expect(seenBy(a, 'b', addressOf('b'))).toEqual({ seen: addressOf('b'), unreached: true })
})

it('V4 A rival for the name of this member is told that it did not ack at its address', () => {
  const a = new Member(LAN, 'b')
  a.gossip('b', update('a', { incarnation: 5000, address: addressOf('rival') }))
  expect(seenBy(a, 'a', STRANGE)).toEqual({ seen: STRANGE })
  a.run(2 * LAN.probeIntervalMs)
  expect(seenBy(a, 'a', STRANGE)).toEqual({ seen: STRANGE, unreached: true })
})

it('V4 An address that only one peer reports as unreachable works for most', () => {
  const complain = (bytes: Uint8Array): Uint8Array => {
    const decoded = CODEC.decode(bytes)
    if (!decoded.ok || decoded.packet.message.kind !== 'ack') return bytes
    const { sender, message } = decoded.packet
    return CODEC.encode({ sender, message: { ...message, seen: STRANGE, unreached: true }, updates: [] })
  }
  const world = new World()
  const [a] = world.cluster({ names: ['a', 'b'] })
  world.start('c', { seeds: [a.address], rewrites: complain })
  world.run(20_000)
  const reports = a.log.map(({ event }) => event).filter(({ type }) => type === 'seen')
  expect(reports).not.toEqual([])
  for (const report of reports) expect(report).toMatchObject({ works: 'for most', unreachedFrom: addressOf('c') })
})

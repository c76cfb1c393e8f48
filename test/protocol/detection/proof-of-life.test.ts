import { describe, expect, it } from 'vitest'
import { UNPROVEN_LIMIT } from '../../../src/protocol/detection/proof-of-life.ts'
import { FULL_BURST } from '../../../src/protocol/overload/budget.ts'
import { mayCopy } from '../../../src/protocol/packet-writer.ts'
import type { Address, Packet } from '../../../src/protocol/types.ts'
import { GOSSIP, Member } from '../member.ts'
import { claim, type ClaimParts, CODEC, LAN, ofKind, packet, sizeOf, STRANGE, update } from '../support.ts'

const AT_VICTIM: Address = { host: '198.51.100.9', port: 7390 }

/** Bytes sent to an address. */
function bytesTo(member: Member, { host }: Address): number {
  return member.sent.filter(({ to }) => to.host === host).reduce((sum, said) => sum + CODEC.encode(said.packet).length, 0)
}

describe('V1 A life that speaks for itself', () => {
  it('is asked at its address, and shown and passed on once it has answered', () => {
    const a = new Member(LAN, 'b')
    a.gossip('n', update('n'))
    a.run(100)
    expect([a.pingsTo('n').length, a.storyOf('n'), a.spoken()]).toEqual([1, [], []])
    a.ack('n', a.pingsTo('n')[0]!.sequence)
    a.run(100)
    expect([a.storyOf('n'), a.spoken().some(({ claim: { name } }) => name === 'n')]).toEqual([['join n'], true])
  })

  it('is asked again until it answers, ever more rarely, for as long as it speaks', () => {
    const a = new Member(LAN, 'b')
    for (let second = 0; second < 30; second++) {
      a.gossip('n', update('n', { incarnation: 1 + second }))
      a.run(1000)
    }
    expect(a.pingsTo('n').length).toBeGreaterThanOrEqual(12)
    expect(a.pingsTo('n').length).toBeLessThanOrEqual(20)
    expect(a.storyOf('n')).toEqual([])
    a.answering.add('n')
    a.gossip('n', update('n', { incarnation: 99 }))
    a.run(3000)
    expect(a.storyOf('n')).toEqual(['join n'])
  })

  it('and was found failed is back once it has answered, not before', () => {
    const a = new Member(LAN, 'b', 'c')
    a.answering.delete('c')
    a.run(20_000)
    expect(a.storyOf('c').at(-1)).toBe('leave c (failed)')
    a.gossip('c', update('c', { incarnation: 9 }))
    a.run(20_000)
    expect(a.storyOf('c').at(-1)).toBe('leave c (failed)')
    a.answering.add('c')
    a.gossip('c', update('c', { incarnation: 10 }))
    expect(a.storyOf('c').at(-1)).toBe('join c')
  })

  it('and has moved stays where it was until it has answered at the new address', () => {
    const a = new Member(LAN, 'b')
    a.answering.delete('b')
    a.gossip('b', update('b', { incarnation: 2, address: AT_VICTIM }))
    expect([a.storyOf('b'), a.sent.at(-1)?.to]).toEqual([[], AT_VICTIM])
    a.ack('b', a.pingsTo('b').at(-1)!.sequence)
    expect(a.storyOf('b')).toEqual(['update b'])
  })

  it('from its known address refutes and changes its metadata without a question', () => {
    const a = new Member(LAN, 'b', 'c')
    a.gossip('c', update('b', { state: 'suspect' }))
    a.gossip('b', update('b', { incarnation: 2, metadata: 7 }))
    expect(a.storyOf('b')).toEqual(['suspect b', 'update b', 'recover b'])
  })
})

describe('V2 What is said of others', () => {
  it('by a member is a reason to ask them too, once for each time that it says so', () => {
    const a = new Member(LAN, 'b')
    a.gossip('b', update('n'))
    a.run(10_000)
    expect([a.storyOf('n'), a.pingsTo('n').length, a.spoken()]).toEqual([[], 1, []])
    a.answering.add('n')
    a.gossip('b', update('n'))
    expect([a.storyOf('n'), a.pingsTo('n').length]).toEqual([['join n'], 2])
  })

  it('by a member that has failed or left does not count for less', () => {
    const a = new Member(LAN, 'b', 'c')
    a.gossip('b', update('c', { state: 'left' }))
    expect(a.storyOf('c')).toEqual(['leave c (left)'])
  })

  it('by a life that is being asked counts when that one has answered', () => {
    const a = new Member(LAN, 'b')
    a.gossip('n', update('m'), update('n'))
    expect([a.pingsTo('n').length, a.pingsTo('m').length]).toEqual([1, 0])
    a.ack('n', a.pingsTo('n')[0]!.sequence)
    expect(a.log.map(({ words }) => words)).toEqual(['join n'])
    a.answering.add('m')
    a.run(10)
    expect(a.storyOf('m')).toEqual(['join m'])
  })

  it('by any other stranger is a reason to ask them', () => {
    const a = new Member(LAN, 'b')
    a.hear(packet(claim('z'), GOSSIP, update('n')), STRANGE)
    expect([a.pingsTo('n').length, a.storyOf('n')]).toEqual([1, []])
  })
})

describe('V6 One that is gone, and does not answer,', () => {
  /** d falls silent, then something happens, then c falls silent too. Only c comes back, as this life of it. */
  function healing(between: (a: Member) => void = () => {}, life: ClaimParts = {}): Member {
    const a = new Member(LAN, 'b', 'c', 'd')
    a.answering.delete('d')
    between(a)
    a.answering.delete('c')
    a.run(40_000)
    a.log.length = 0
    a.answering.add('c')
    a.gossip('c', update('c', { incarnation: 9, ...life }))
    expect(a.storyOf('c')).toEqual(['join c'])
    return a
  }

  const BACK = update('d', { incarnation: 9 })

  it('is a peer again on the word of a member that was found failed with it, but only once, and without an event', () => {
    const a = healing()
    a.gossip('c', BACK)
    expect(a.engine.lists(BACK.claim)).toBe(true)
    a.answering.delete('c')
    a.run(40_000)
    a.answering.add('c')
    a.gossip('c', update('c', { incarnation: 10 }))
    a.gossip('c', update('d', { incarnation: 10 }))
    expect([a.storyOf('c').at(-1), a.storyOf('d'), a.engine.lists(BACK.claim)]).toEqual(['join c', [], false])
  })

  it.each<[string, (a: Member) => void]>([
    ['on its own word', (a) => a.gossip('d', BACK)],
    ['on the word of a member that was never away', (a) => a.gossip('b', BACK)],
    ['on a stranger’s word', (a) => a.hear(packet(claim('c'), GOSSIP, BACK), STRANGE)],
    ['at another address', (a) => a.gossip('c', update('d', { incarnation: 9, address: AT_VICTIM }))],
    ['as another life', (a) => a.gossip('c', update('d', { incarnation: 9, life: 0x77 }))],
    ['if the member suspects it', (a) => a.gossip('c', update('d', { incarnation: 9, state: 'suspect' }))],
  ])('is not back %s', (_, tell) => {
    const a = healing()
    tell(a)
    expect(a.engine.peerAddresses).toHaveLength(2)
  })

  it.each<[string, (a: Member) => void]>([
    ['it failed long before that member', (a) => a.run(60_000)],
    ['it left, whatever was said of it since', (a) => a.gossip('b', update('d', { state: 'left' }), update('d', { incarnation: 8, state: 'failed' }))],
  ])('is not back if %s', (_, between) => {
    const a = healing(between)
    a.gossip('c', BACK)
    expect(a.engine.peerAddresses).toHaveLength(2)
  })

  it('is not back on the word of somebody who answers for that member elsewhere', () => {
    const a = healing(undefined, { address: STRANGE })
    a.hear(packet(claim('c'), GOSSIP, BACK), STRANGE)
    expect(a.engine.peerAddresses).toHaveLength(2)
  })
})

describe('V3 A stranger that makes up lives', () => {
  const madeUp = (from: number, count: number): Packet =>
    packet(claim('z'), GOSSIP, ...Array.from({ length: count }, (_, index) => update(`x${from + index}`, { address: AT_VICTIM })))

  it('makes members send no more than it sent itself, however long it goes on', () => {
    const a = new Member(LAN, 'b')
    let heard = 0
    for (let round = 0; round < 100; round++) {
      const stranger = madeUp(25 * (round % 10), 25)
      heard += sizeOf(stranger)
      a.hear(stranger, STRANGE)
      a.run(500)
    }
    a.run(100_000)
    expect(bytesTo(a, AT_VICTIM)).toBeGreaterThan(heard / 4)
    expect(bytesTo(a, AT_VICTIM)).toBeLessThanOrEqual(heard)
    expect(a.log).toEqual([])
  })

  it('does not keep out a life that is there, though it fills the table', () => {
    const a = new Member(LAN, 'b')
    for (let from = 0; from < 2 * UNPROVEN_LIMIT; from += 25) a.hear(madeUp(from, 25), STRANGE)
    a.answering.add('n')
    a.gossip('n', update('n'))
    expect(a.storyOf('n')).toEqual(['join n'])
    expect(ofKind(a.sent, 'ping').length).toBeGreaterThan(0)
  })

  it('does not push out one that has spoken for itself and whose answer takes a while', () => {
    const a = new Member(LAN, 'b')
    a.gossip('n', update('n'))
    const { sequence } = a.pingsTo('n')[0]!
    for (let from = 0; from < 2 * UNPROVEN_LIMIT; from += 25) a.hear(madeUp(from, 25), STRANGE)
    a.ack('n', sequence)
    expect(a.storyOf('n')).toEqual(['join n'])
  })
})

describe('A1 Copies from a fresh port', () => {
  it('are allowed for probes of members, but not for address validation', () => {
    const a = new Member(LAN, 'b')
    a.gossip('n', update('n'))
    a.gossip('b', update('o'))
    a.run(5000)
    const pingsTo = (name) => a.sent.map(({ packet }) => packet).filter(({ message }) => message.kind === 'ping' && message.target === name)
    expect(['b', 'n', 'o'].map((name) => [...new Set(pingsTo(name).map(mayCopy))])).toEqual([[true], [false], [false]])
  })
})

describe('O2 Address validation', () => {
  it('sends one burst of pings, and then one more for each ack', () => {
    const a = new Member(LAN, 'b')
    const pings = () => ofKind(a.sent, 'ping').map(({ message }) => message)
    for (let index = 0; index < FULL_BURST + 3; index++) a.gossip('b', update(`n${index}`))
    expect(pings()).toHaveLength(FULL_BURST)
    a.ack('n0', pings()[0].sequence)
    a.wake()
    expect(pings()).toHaveLength(FULL_BURST + 1)
  })
})

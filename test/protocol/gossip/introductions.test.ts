import { describe, expect, it } from 'vitest'
import { ATTEMPTS, FEW_SILENT, IntroductionRun, peerOf } from '../../../src/protocol/gossip/introduction-run.ts'
import { FULL_BURST } from '../../../src/protocol/overload/budget.ts'
import { peerNames, Rig } from '../lifecycle/rig.ts'
import { addressOf, claim, ofKind, readUpdates, update, words } from '../support.ts'

/** `a` has announced itself, and has credit for so many pings. */
function introducing(names: string[], { pings = 1000, failed = [] } = {}) {
  const rig = new Rig({ announced: false })
  const { memberRules, introductions, know } = rig.parts
  memberRules.announceSelf(rig.now, true)
  const peers = [...know(...names), ...rig.lose(failed)].map(peerOf)
  introductions.add(peers, pings * IntroductionRun.pingBytes(rig.parts, peers[0].claim), rig.now)
  return rig
}

const gossiped = ({ parts }: Rig) => parts.queued().map((each) => words(each.claim))

describe('G7 An introduction', () => {
  it('carries the claim, and to a failed peer its tombstone too', () => {
    const sent = introducing(['b'], { failed: ['c'] }).run()
    expect(sent.map(({ packet }) => readUpdates(packet.updates).map((each) => words(each.claim)))).toEqual([
      ['a alive 1'],
      ['a alive 1', 'c failed 1'],
    ])
  })

  it('ends with the last ack, without gossip', () => {
    const rig = introducing(peerNames(50))
    for (const name of rig.pinged()) rig.ack(name)
    expect([rig.parts.introductions.isActive, rig.parts.told(), gossiped(rig)]).toEqual([false, ['told 1'], []])
  })

  it('is not sent to a peer whose own has come first', () => {
    const rig = introducing(['b', 'c'])
    rig.parts.introductions.onIntroduction(claim('b'), rig.now)
    expect(rig.pinged()).toEqual(['c'])
  })

  it('goes to a restarted peer although its predecessor has not acked', () => {
    const rig = introducing(['b'])
    const restarted = update('b', { life: 2, incarnation: 9 })
    rig.run()
    rig.parts.introductions.add([{ claim: restarted.claim, unvalidated: restarted }], 0, rig.now)
    expect(ofKind(rig.run(), 'ping').map(({ message }) => message.targetInstance)).toEqual([restarted.claim.instance])
  })

  it('V3 waits for credit, which acks bring', () => {
    const rig = introducing(['b', 'c', 'd'], { pings: 1 })
    expect(rig.pinged()).toEqual(['b'])
    rig.ack('b')
    expect(rig.pinged()).toEqual(['c', 'd'])
  })

  it('V3 needs no credit for an address that has replied, and does not wait behind those that do', () => {
    const rig = introducing(['b'], { pings: 0 })
    rig.parts.introductions.add([{ claim: claim('c'), unvalidated: undefined, hasReplied: true }], 0, rig.now)
    expect(rig.pinged()).toEqual(['c'])
  })
})

describe.each([
  ['with CPU to spare', 0, FULL_BURST, 0.25],
  ['under overload', 2, 18, 8],
])('O2 Introductions %s', (_, cpuWaitMs, burst, packetMs) => {
  const names = peerNames(burst + 20)

  function afterBurst() {
    const rig = introducing(names)
    rig.parts.budget.setCpuWait(cpuWaitMs, rig.now)
    expect(rig.pinged()).toEqual(names.slice(0, burst))
    return rig
  }

  it('leave in one burst, and then at the rate of the budget', () => {
    const rig = afterBurst()
    expect(rig.parts.introductions.earliest(rig.now)).toBe(packetMs)
    expect(rig.pinged(3.7 * packetMs)).toEqual(names.slice(burst, burst + 3))
  })

  it('go on with one more ping for each ack', () => {
    const rig = afterBurst()
    for (const name of names.slice(0, 3)) rig.ack(name)
    expect(rig.pinged()).toEqual(names.slice(burst, burst + 3))
  })
})

describe('G8 A silent peer', () => {
  it('is retried, once also through the last peer to ack', () => {
    const rig = introducing(['b', 'c'])
    rig.run()
    rig.ack('b')
    const sent = rig.run(5000)
    expect(ofKind(sent, 'ping').length).toBe(ATTEMPTS - 1)
    expect(ofKind(sent, 'ping-req').map(({ to, message }) => [to, message.target])).toEqual([[addressOf('b'), 'c']])
    expect([rig.parts.introductions.isActive, gossiped(rig)]).toEqual([false, []])
  })

  it.each([
    ['left', { state: 'left' }],
    ['restarted', { life: 2, incarnation: 9 }],
  ])('is not retried once it has %s', (_, change) => {
    const rig = introducing(['b'])
    rig.run()
    rig.parts.memberRules.take(update('b', change), rig.now, false)
    expect(rig.pinged(5000)).toEqual([])
  })

  it.each([
    [3, 'no loss', 0],
    [ATTEMPTS, 'loss', 1],
  ])('that has failed gets %i pings if acks show %s', (pings, _, attempt) => {
    const rig = introducing(['b'], { failed: ['c'] })
    const toB = ofKind(rig.run(30), 'ping').filter(({ message }) => message.target === 'b')
    rig.ack('b', toB[attempt].message.sequence)
    expect(toB.length + rig.pinged(5000).length).toBe(pings)
  })
})

describe('G8 Gossip takes over', () => {
  it('under a new incarnation, and without retries, if most peers are silent', () => {
    const rig = introducing(peerNames(FEW_SILENT + 2))
    rig.ack(rig.pinged()[0])
    expect([rig.pinged(5000), gossiped(rig)]).toEqual([[], ['a alive 2']])
  })

  it('if the credit runs out', () => {
    const rig = introducing(['b', 'c'], { pings: 1 })
    expect([rig.pinged(5000), gossiped(rig)]).toEqual([['b'], ['a alive 2']])
  })

  it('if nobody acks', () => {
    const rig = introducing(['b'])
    rig.run(5000)
    expect(gossiped(rig)).toEqual(['a alive 1'])
  })
})

/** P7: what a member does about another that the service asks for. */
import { describe, expect, it } from 'vitest'
import { REQUESTED_PER_SECOND } from '../../../src/protocol/detection/detector.ts'
import type { Settings } from '../../../src/protocol/settings/settings.ts'
import type { Sequence } from '../../../src/protocol/types.ts'
import { FULL, ofKind, update } from '../support.ts'
import { Member } from '../member.ts'

/** Its peers answer and never ask, so it would miss the pings of its neighbour in the ring. */
const SETTINGS: Settings = { ...FULL, rules: { ...FULL.rules, ring: false } }
const PEERS = ['b', 'c', 'd', 'e', 'f']

/** It has asked for `c`. */
function asking(answers: boolean): Member {
  const of = new Member(SETTINGS, ...PEERS)
  // By then nobody is being asked.
  of.run(150)
  of.sent.length = 0
  if (!answers) of.answering.delete('c')
  of.input((engine, now) => expect(engine.probe('c', now)).toBe(true))
  return of
}

function connectedPings(of: Member): readonly Sequence[] {
  return of.sent.flatMap(({ connectedPing }) => (connectedPing === undefined ? [] : [connectedPing]))
}

function refuse(of: Member): void {
  of.input((engine, now) => engine.refused(connectedPings(of).at(-1) as Sequence, now))
}

describe('P7 A member that the service asks for', () => {
  it('is pinged at once, from a connected socket too, and its answer is told', () => {
    const of = asking(true)
    expect([of.pingsTo('c').length, connectedPings(of).length]).toEqual([2, 1])
    expect(of.storyOf('c')).toEqual(['answered c'])
    of.run(3000)
    expect(of.storyOf('c'), 'nothing else follows').toEqual(['answered c'])
  })

  it('is asked via helpers after a refusal, and a suspect after a second', () => {
    const of = asking(false)
    const fromMs = of.nowMs
    refuse(of)
    expect(ofKind(of.sent, 'ping-req').map(({ message }) => message.target)).toEqual(['c', 'c', 'c'])
    while (connectedPings(of).length < 2) of.run(1)
    expect([of.nowMs - fromMs, of.storyOf('c')]).toEqual([200, []])
    refuse(of)
    expect(of.storyOf('c')).toEqual(['suspect c'])
    expect(of.engine.localHealth, 'who is refused is heard').toBe(0)
  })

  it('is no suspect if a helper reaches it meanwhile', () => {
    const of = asking(false)
    refuse(of)
    const [asked] = ofKind(of.sent, 'ping-req')
    of.ack('c', asked?.message.sequence as Sequence)
    of.run(900)
    expect(of.storyOf('c')).toEqual(['answered c'])
  })

  it('has a probe interval to answer if it is silent, as in any probe', () => {
    const of = asking(false)
    of.run(990)
    expect(of.storyOf('c')).toEqual([])
    of.run(20)
    expect(of.storyOf('c')).toEqual(['suspect c'])
  })

  it('costs nothing more while it is being asked', () => {
    const of = asking(false)
    const before = of.sent.length
    for (let call = 0; call < 1000; call++) of.input((engine, now) => expect(engine.probe('c', now)).toBe(true))
    expect(of.sent.length).toBe(before)
  })

  it('is tried at its port at once if its turn had just come', () => {
    const of = new Member(SETTINGS, ...PEERS)
    for (const name of PEERS) of.answering.delete(name)
    of.sent.length = 0
    while (ofKind(of.sent, 'ping').length === 0) of.run(1)
    const [ping] = ofKind(of.sent, 'ping')
    expect(connectedPings(of)).toEqual([])
    of.input((engine, now) => engine.probe(ping?.message.target ?? '', now))
    expect(connectedPings(of)).toEqual([ping?.message.sequence])
  })

  it('is a suspect at once if its port had refused twice in a probe that still runs', () => {
    const of = new Member(SETTINGS, ...PEERS)
    of.answering.delete('c')
    for (let refusals = 0; refusals < 2; refusals++) {
      while (connectedPings(of).length === refusals) of.run(1)
      refuse(of)
    }
    expect(of.storyOf('c')).toEqual([])
    of.input((engine, now) => engine.probe('c', now))
    expect(of.storyOf('c')).toEqual(['suspect c'])
  })

  it('is one of at most so many a second', () => {
    const names = Array.from({ length: 200 }, (_, index) => `p${index}`)
    const of = new Member(SETTINGS, ...names)
    of.sent.length = 0
    const asked = (): number => {
      let count = 0
      of.input((engine, now) => (count = names.filter((name) => engine.probe(name, now)).length))
      return count
    }
    expect([asked(), asked()]).toEqual([REQUESTED_PER_SECOND, 0])
    of.run(1000)
    expect(asked()).toBe(REQUESTED_PER_SECOND)
  })

  it('is another, and on the list', () => {
    const of = new Member(SETTINGS, ...PEERS)
    of.gossip('b', update('b', { state: 'left' }))
    of.input((engine, now) => expect(['a', 'b', 'nobody'].map((name) => engine.probe(name, now))).toEqual([false, false, false]))
    of.input((engine, now) => {
      engine.leave(1000, now)
      expect(engine.probe('c', now)).toBe(false)
    })
  })
})

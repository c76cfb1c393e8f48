import { describe, expect, it } from 'vitest'
import { Detector } from '../../../src/protocol/detection/detector.ts'
import type { Rules, Settings } from '../../../src/protocol/settings/settings.ts'
import type { Sequence } from '../../../src/protocol/types.ts'
import { Member } from '../member.ts'
import { addressOf, at, claim, drawing, FULL, instance, ofKind, packet, seeded, sequence, type Tables, tables } from '../support.ts'

const SILENT: Settings = { ...FULL, rules: { ...FULL.rules, nacks: false } }

describe('P6 A helper', () => {
  function helping(settings: Settings, answers: boolean): Member {
    const member = new Member(settings, 'b', 'c')
    if (!answers) member.answering.delete('c')
    const request = { kind: 'ping-req', sequence: sequence(70), target: 'c', targetInstance: instance(1), address: addressOf('c') } as const
    member.hear(packet(claim('b'), request))
    member.run(2000)
    return member
  }

  it('tells the asker once, after 400 ms, that there is no answer', () => {
    const member = helping(FULL, false)
    const nacks = member.sent.filter(({ packet: { message } }) => message.kind === 'nack')
    expect(nacks.map(({ to, atMs, packet: { message } }) => ({ to, atMs, message }))).toEqual([
      { to: addressOf('b'), atMs: 1300, message: { kind: 'nack', sequence: 70 } },
    ])
  })

  it('hands on an answer, and sends no nack then', () => {
    const member = helping(FULL, true)
    expect(ofKind(member.sent, 'nack')).toEqual([])
    expect(ofKind(member.sent, 'ack').map(({ to, message }) => [to, message.sequence])).toEqual([[addressOf('b'), 70]])
  })

  it('keeps silent where nacks are switched off', () => expect(ofKind(helping(SILENT, false).sent, 'nack')).toEqual([]))
})

interface Asking extends Tables {
  readonly detector: Detector
  readonly asked: Sequence
}

/** A member whose question to one of five goes unanswered; three others have been asked to help. */
function asking(changes: Partial<Rules> = {}): Asking {
  const table = tables({ settings: { ...FULL, rules: { ...FULL.rules, ...changes } } })
  table.know('b', 'c', 'd', 'e', 'f')
  const detector = new Detector({ ...table, helperRandom: seeded(6) }, drawing(0), at(0))
  detector.duties(at(0))
  const asked = ofKind(table.sent(), 'ping')[0]?.message.sequence
  if (asked === undefined) throw new Error('nobody was asked')
  detector.duties(at(500))
  expect(ofKind(table.sent(), 'ping-req')).toHaveLength(3)
  return { ...table, detector, asked }
}

describe('L1 The asker', () => {
  it.each([[0, 1], [1, 0], [3, 0]])('with %i nacks of three finds itself %i points worse', (nacks, score) => {
    const { detector, asked, health } = asking()
    for (let count = 0; count < nacks; count++) expect(detector.results.onNack(asked, at(600))).toBe(true)
    detector.results.onDeadlines(at(1000), at(1000))
    expect(health.score).toBe(score)
  })

  it('takes no more nacks than it asked helpers', () => {
    const { detector, asked } = asking()
    expect([1, 2, 3, 4].map(() => detector.results.onNack(asked, at(600)))).toEqual([true, true, true, false])
  })

  it('takes none before helpers were asked, none that nobody waits for, and none after the verdict', () => {
    const { detector, asked } = asking()
    expect(detector.results.onNack(sequence(asked + 999), at(600))).toBe(false)
    detector.results.onDeadlines(at(1000), at(1000))
    expect(detector.results.onNack(asked, at(600))).toBe(false)
    const table = tables({ settings: FULL })
    table.know('b', 'c')
    const early = new Detector({ ...table, helperRandom: seeded(6) }, drawing(0), at(0))
    early.duties(at(0))
    expect(early.results.onNack(ofKind(table.sent(), 'ping')[0]?.message.sequence as Sequence, at(0))).toBe(false)
  })

  it('is healthy where an answer came after the nacks', () => {
    const { detector, asked, health, members } = asking()
    for (let count = 0; count < 3; count++) detector.results.onNack(asked, at(600))
    const target = members.peers.find(({ name }) => detector.results.onAck(asked, claim(name), undefined, at(0)))
    detector.results.onDeadlines(at(1000), at(1000))
    expect([target?.verdict, health.score]).toEqual(['alive', 0])
  })

  it('misses none where nacks are switched off', () => {
    const { detector, health } = asking({ nacks: false })
    detector.results.onDeadlines(at(1000), at(1000))
    expect(health.score).toBe(1)
  })

  it('counts a nack of which nobody knows what it is about as unexpected', () => {
    const member = new Member(FULL, 'b')
    member.hear(packet(claim('b'), { kind: 'nack', sequence: sequence(4_000_000_000) }))
    expect(member.engine.counters.ignored.unexpected).toBe(1)
  })
})

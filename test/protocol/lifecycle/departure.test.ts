import { describe, expect, it } from 'vitest'
import {
  AT_ONCE, Departure, GOOD_BYES_LIMIT, LARGEST_GROUP, RETRIES_UNDER_LOSS, SPACING_MS, TOLD_OF_THE_END, WAIT_MS_PER_ACK,
} from '../../../src/protocol/lifecycle/departure.ts'
import { ProofOfLife } from '../../../src/protocol/detection/proof-of-life.ts'
import { asksForPlainAck, leaveDigest } from '../../../src/protocol/gossip/introduction.ts'
import { Joiners } from '../../../src/protocol/lists/joiners.ts'
import { addressText, type Sequence } from '../../../src/protocol/types.ts'
import { at, claim, ofKind, readUpdates, seeded, type Tables, tables, update, words, WAN } from '../support.ts'

interface Rig extends Tables {
  readonly departure: Departure
}

/** Self has just begun to leave. Its peers are `p0`, `p1` and so on. */
function leaving(peers: number, { timeoutMs = 1000, isLossy = false } = {}): Rig {
  const table = tables()
  table.know(...Array.from({ length: peers }, (_, number) => `p${number}`))
  if (isLossy) table.replyTimes.onLoss()
  table.memberRules.depart(at(0))
  table.outbox.takeEvents()
  // With these intervals the member does not give up on silent peers within a test.
  const settings = WAN
  return { ...table, departure: new Departure({ ...table, settings, proofs: new ProofOfLife(table), joiners: new Joiners(table.members), random: seeded(3) }, timeoutMs, at(0)) }
}

interface Asked {
  readonly name: string
  readonly sequence: Sequence
  /** The recipient of an ordinary ping gossips the leave. */
  readonly how: 'introduction' | 'ordinary' | 'helper'
}

/** Does what is due, as the driver would, and returns who was pinged. */
function ask({ departure, sent }: Rig, nowMs: number): readonly Asked[] {
  departure.duties(at(nowMs))
  departure.judge(at(nowMs), at(nowMs))
  return sent().map(({ packet: { message } }) => ({
    name: message.target,
    sequence: message.sequence,
    how: message.kind === 'ping-req' ? 'helper' : asksForPlainAck(message.digest) ? 'introduction' : 'ordinary',
  }))
}

function acknowledge({ departure }: Rig, asked: readonly Asked[], nowMs: number): void {
  for (const { name, sequence } of asked) expect(departure.answered(sequence, claim(name), at(nowMs))).toBe(true)
}

function hearLeaves({ memberRules, told }: Rig, asked: readonly Asked[]): void {
  for (const { name } of asked) memberRules.take(update(name, { state: 'left' }), at(1), 'piggyback')
  told()
}

const ways = (asked: readonly Asked[]) => asked.map(({ how }) => how)
const times = (count: number, how: Asked['how']) => Array(count).fill(how)

describe('D1 A member that leaves', () => {
  it.each([1, 7, 50])('tells each of %i peers at once, and how many there are', (peers) => {
    const rig = leaving(peers)
    rig.departure.duties(at(0))
    const pings = ofKind(rig.sent(), 'ping').map(({ message }) => message)
    expect(new Set(pings.map(({ target }) => target)).size).toBe(peers)
    expect(pings.map(({ digest }) => digest)).toEqual(Array(peers).fill(leaveDigest(peers)))
  })

  it('puts its leave first in every ping, also when it has other news', () => {
    const rig = leaving(1)
    rig.memberRules.take(update('p0', { incarnation: 2 }), at(0), true)
    rig.departure.duties(at(0))
    expect(ofKind(rig.sent(), 'ping').map(({ packet }) => readUpdates(packet.updates).map((each) => words(each.claim))))
      .toEqual([['a left 1', 'p0 alive 2']])
  })

  it('tells many peers in groups, each once, and is done when all have acked', () => {
    const rig = leaving(2 * LARGEST_GROUP + 10)
    const groups = [0, 1, 2].map((nowMs) => {
      const group = ask(rig, nowMs)
      acknowledge(rig, group, nowMs + 1)
      return group
    })
    expect(groups.map(({ length }) => length)).toEqual([LARGEST_GROUP, LARGEST_GROUP, 10])
    expect(new Set(groups.flat().map(({ name }) => name)).size).toBe(rig.members.peers.length)
    expect([ask(rig, 3), rig.told(), rig.departure.earliest(at(0))]).toEqual([[], ['departed'], undefined])
  })

  it('goes on to the next group without acks', () => {
    const rig = leaving(LARGEST_GROUP + 30)
    expect([0, SPACING_MS - 1, SPACING_MS].map((nowMs) => ask(rig, nowMs).length)).toEqual([LARGEST_GROUP, 0, 30])
  })

  it('retries a silent peer once, also through a peer that has acked, and does not wait for it', () => {
    const rig = leaving(10)
    const [silent, ...others] = ask(rig, 0)
    acknowledge(rig, others, 2)
    const dueMs = 2 + WAIT_MS_PER_ACK
    expect([ask(rig, dueMs - 1), rig.told(), rig.departure.earliest(at(0))]).toEqual([[], [], dueMs])
    rig.departure.judge(at(dueMs), at(dueMs))
    const sent = rig.sent()
    expect(sent.map(({ packet: { message } }) => `${message.kind} ${message.target}`)).toEqual([`ping ${silent.name}`, `ping-req ${silent.name}`])
    expect(others.map(({ name }) => addressText(rig.members.get(name).shown.address))).toContain(addressText(sent[1].to))
    expect(rig.told()).toEqual(['departed'])
  })

  it('still uses a helper if the first ack comes after the retry', () => {
    const rig = leaving(10)
    const asked = ask(rig, 0)
    expect(ways(ask(rig, SPACING_MS))).toEqual(times(10, 'introduction'))
    acknowledge(rig, asked.slice(1), 130)
    expect(ways(ask(rig, 130 + SPACING_MS))).toEqual(['introduction', 'helper'])
  })

  it('W1 retries only once the socket is drained', () => {
    const rig = leaving(10)
    const asked = ask(rig, 0)
    rig.departure.duties(at(100))
    expect([rig.sent(), rig.departure.hasVerdictsDue(at(100))]).toEqual([[], true])
    acknowledge(rig, asked.slice(1), 101)
    rig.departure.judge(at(100), at(101))
    expect(rig.sent()).toEqual([])
  })

  it('retries directly first if probes have shown loss', () => {
    const rig = leaving(10, { isLossy: true })
    acknowledge(rig, ask(rig, 0).slice(1), 1)
    const retries = [1, 2, 3, 4].flatMap((round) => ask(rig, round * SPACING_MS))
    expect([ways(retries), rig.told()]).toEqual([[...times(RETRIES_UNDER_LOSS, 'introduction'), 'helper'], ['departed']])
  })

  it('retries no more silent peers than one group has', () => {
    const rig = leaving(LARGEST_GROUP + 10)
    acknowledge(rig, ask(rig, 0).slice(0, 4), 1)
    ask(rig, 1 + SPACING_MS)
    expect(ways(ask(rig, 1 + 2 * SPACING_MS))).toEqual([...times(LARGEST_GROUP, 'introduction'), ...times(LARGEST_GROUP, 'helper')])
  })

  it('sends ordinary pings to the silent every 20 ms until three have acked', () => {
    const rig = leaving(5)
    const first = ask(rig, 0)
    acknowledge(rig, first.slice(0, 2), 1)
    ask(rig, 20)
    expect([ask(rig, 39), rig.departure.earliest(at(0))]).toEqual([[], 40])
    const asked = ask(rig, 40)
    expect(asked.map(({ name, how }) => `${how} ${name}`).sort()).toEqual(first.slice(2).map(({ name }) => `ordinary ${name}`).sort())
    expect(rig.told()).toEqual([])
    acknowledge(rig, asked.slice(0, 1), 41)
    expect([ask(rig, 41), rig.told()]).toEqual([[], ['departed']])
  })

  it('does not count acks of members that have left since: they will tell nobody', () => {
    const rig = leaving(10)
    const asked = ask(rig, 0)
    acknowledge(rig, asked.slice(0, 3), 1)
    hearLeaves(rig, asked.slice(0, 1))
    ask(rig, 50)
    expect(rig.told()).toEqual([])
    acknowledge(rig, asked.slice(3, 4), 51)
    rig.departure.duties(at(51))
    expect([rig.told(), rig.departure.earliest(at(0))]).toEqual([['departed'], undefined])
  })

  it('has nobody to tell where it is alone', () => {
    const rig = leaving(0)
    expect([ask(rig, 0), rig.told()]).toEqual([[], ['departed']])
  })

  it('goes unheard when its time is up, and then sends nothing more', () => {
    const rig = leaving(1)
    let sends = 0
    for (let now = 0; now < 1000; now += 20) sends += ask(rig, now).length
    expect([sends, rig.told(), rig.departure.earliest(at(0))]).toEqual([50, [], 1000])
    expect([ask(rig, 1000), rig.told(), ask(rig, 2000), rig.told()]).toEqual([[], ['departed unheard'], [], []])
  })

  it('tells peers however short its time, in pings that make them gossip', () => {
    const rig = leaving(100, { timeoutMs: 0 })
    expect([ways(ask(rig, 0)), rig.told()]).toEqual([times(TOLD_OF_THE_END, 'ordinary'), ['departed unheard']])
  })

  it('counts an acknowledgement once, from the one that was asked', () => {
    const rig = leaving(3)
    const [first, second] = ask(rig, 0) as [Asked, Asked]
    expect(rig.departure.answered(first.sequence, claim(second.name), at(1))).toBe(false)
    expect(rig.departure.answered(first.sequence, claim(first.name), at(1))).toBe(true)
    expect(rig.departure.answered(first.sequence, claim(first.name), at(1))).toBe(false)
  })

  it('waits for 1024 acks at most at one time, however long it may take: the oldest are given up', () => {
    const rig = leaving(10, { timeoutMs: 60_000 })
    const asked: Asked[] = []
    for (let nowMs = 0; asked.length < GOOD_BYES_LIMIT + AT_ONCE; nowMs += SPACING_MS) asked.push(...ask(rig, nowMs))
    const isTaken = ({ name, sequence }: Asked): boolean => rig.departure.answered(sequence, claim(name), at(50_000))
    expect(asked.map(isTaken)).toEqual([...Array<boolean>(AT_ONCE).fill(false), ...Array<boolean>(GOOD_BYES_LIMIT).fill(true)])
  })
})

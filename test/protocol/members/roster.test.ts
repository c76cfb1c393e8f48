import { describe, expect, it } from 'vitest'
import { Roster } from '../../../src/protocol/members/roster.ts'
import { FULL_BURST } from '../../../src/protocol/overload/budget.ts'
import { addressOf, claim, eventWords, LAN, ofKind, tables, update } from '../support.ts'

const SHARED = { address: addressOf('shared') }

/** The roster of member `a`, behind its real table and rules. */
function setUp() {
  const parts = tables()
  const { members, memberRules, outbox } = parts
  const [probedAt, removals] = [[], []]
  const detector = { probeNow: (_entry, now) => probedAt.push(now) }
  const layers = { beforeRemoval: ({ reason }) => removals.push(reason) }
  const roster = new Roster({ ...parts, detector, layers, join: { withholdsPeers: false, withholds: () => false } })
  parts.roster.tell = (...event) => roster.tell(...event)
  const inWords = (event) => (event.type === 'shared-address' ? `shared ${event.names.join(' ')}` : eventWords(event))
  return {
    roster,
    probedAt,
    removals,
    events: () => outbox.takeEvents().map(inWords),
    listed: () => roster.peers.map(({ name }) => name),
    hear: (name, fields = {}, now = 0) => memberRules.take(update(name, fields), now, false),
    ack(name, askedAt, now = askedAt + 1) {
      const entry = members.get(name)
      roster.onAck(entry, { address: entry.shown.address, askedAt }, now)
    },
    indirectAck: (name, askedAt) => roster.onAck(members.get(name), { address: undefined, askedAt }, askedAt + 1),
    pings(now) {
      roster.duties(now)
      return ofKind(parts.sent(), 'ping').map(({ message }) => message)
    },
  }
}

describe('A new peer', () => {
  it('is listed only when that instance answers the ping', () => {
    const { roster, hear, pings, listed, events } = setUp()
    hear('b')
    const [{ sequence }] = pings(0)
    expect(roster.answered(sequence + 2, claim('b'), 1)).toBe(false)
    expect(roster.answered(sequence, claim('b', { life: 2 }), 1)).toBe(false)
    expect([listed(), events(), roster.member(claim('b'))]).toEqual([[], [], undefined])
    expect(roster.answered(sequence, claim('b'), 2)).toBe(true)
    expect([listed(), events(), roster.earliest(2)]).toEqual([['b'], ['join b'], undefined])
  })

  it('causes no event if it leaves without having acked', () => {
    const { roster, hear, events, removals } = setUp()
    for (const state of ['alive', 'suspect', 'left']) hear('b', { state })
    expect([events(), removals, roster.earliest(0)]).toEqual([[], [], undefined])
  })

  it('joins before an earlier suspicion is reported', () => {
    const { hear, ack, events } = setUp()
    hear('b', { state: 'suspect' })
    ack('b', 7)
    expect(events()).toEqual(['join b', 'suspect b'])
  })

  it('gets six pings within the request timeout, then probes with backoff and a ping in each other interval', () => {
    const { roster, hear, pings, probedAt } = setUp()
    hear('b')
    const sent = []
    for (let attempt = 0, now = 0; attempt < 14; attempt++, now = roster.earliest(now)) sent.push(...pings(now))
    expect(sent).toHaveLength(6 + 4)
    expect(probedAt[0]).toBeLessThanOrEqual(LAN.requestTimeoutMs)
    expect(probedAt.map((at) => (at - probedAt[0]) / LAN.probeIntervalMs)).toEqual([0, 1, 3, 7])
  })

  it('waits for its ping when too many appear at once', () => {
    const { hear, pings } = setUp()
    for (let index = 0; index < FULL_BURST + 3; index++) hear(`m${index}`)
    expect([pings(0).length, pings(1).length]).toEqual([FULL_BURST, 3])
  })

  it('O2 makes room in the budget for one more ping with its ack', () => {
    const { roster, hear, pings } = setUp()
    for (let index = 0; index < FULL_BURST + 3; index++) hear(`m${index}`)
    const [{ sequence, target }] = pings(0)
    roster.answered(sequence, claim(target), 0)
    expect(pings(0)).toHaveLength(1)
  })

  it('on the first list needs no ack, unless it is suspected or shares an address', () => {
    const { roster, hear, ack, listed } = setUp()
    const list = Object.entries({
      b: {},
      c: { state: 'suspect' },
      d: SHARED,
      e: SHARED,
      f: { address: addressOf('a') },
    })
    for (const [name, fields] of list) hear(name, fields)
    const claims = list.map(([name, fields]) => claim(name, fields))
    roster.trust(claims, 0)
    expect([listed(), roster.awaitsAck]).toEqual([['b'], true])
    ack('e', 7)
    expect([listed(), roster.awaitsAck]).toEqual([['b', 'e'], false])
  })
})

describe('V8 A peer that is listed at an address', () => {
  const LISTED_AT = 137

  /** `b` is listed, and `c` claims the same address. */
  function contested() {
    const member = setUp()
    member.hear('b', SHARED)
    member.hear('c', SHARED)
    member.ack('b', 100, LISTED_AT)
    member.events()
    return member
  }

  it("is displaced by another's direct ack there", () => {
    const { roster, ack, events, listed, removals } = contested()
    ack('c', LISTED_AT)
    expect([events(), listed(), removals]).toEqual([['leave b (failed)', 'join c'], ['c'], ['displaced']])
    expect(roster.departed.map(({ name }) => name)).toEqual(['b'])
  })

  it('is not displaced by a late ack to a ping from before its listing', () => {
    const { ack, events, listed } = contested()
    ack('c', LISTED_AT - 1, LISTED_AT + 50)
    expect([events(), listed()]).toEqual([[], ['b']])
  })

  it('is not displaced by an indirect ack', () => {
    const { indirectAck, events, listed } = contested()
    indirectAck('c', 200)
    expect([events(), listed()]).toEqual([[], ['b']])
  })

  it('never takes the address back, and causes a warning if it still acks', () => {
    const { ack, events, listed } = contested()
    ack('c', 200)
    events()
    ack('b', 300)
    expect([events(), listed()]).toEqual([['shared c b'], ['c']])
  })

  it('does not leave a second time after it was displaced', () => {
    const { roster, hear, ack, events } = contested()
    ack('c', 200)
    events()
    hear('b', { ...SHARED, state: 'left' }, 300)
    expect([events(), roster.departed]).toEqual([[], []])
  })

  it('frees the address by leaving, and the waiting peer is pinged again at once', () => {
    const { roster, hear, indirectAck, pings, events } = contested()
    pings(200)
    indirectAck('c', 200)
    hear('b', { ...SHARED, state: 'left' }, 202)
    expect(events()).toEqual(['leave b (left)'])
    roster.answered(pings(202)[0].sequence, claim('c'), 203)
    expect(events()).toEqual(['join c'])
  })
})

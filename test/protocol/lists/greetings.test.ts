import { describe, expect, it } from 'vitest'
import { BACKLOG } from '../../../src/protocol/gossip/queue.ts'
import { ATTEMPTS_ONCE_JOINED, Greetings } from '../../../src/protocol/lists/greetings.ts'
import { BACKLOG_REPAIR_GAP_MS } from '../../../src/protocol/lists/repair-schedule.ts'
import type { Findings, Source } from '../../../src/protocol/lists/session.ts'
import type { Address, Digest, Nonce } from '../../../src/protocol/types.ts'
import { addressOf, at, claim, NO_DIGEST, ofKind, seeded, type Tables, tables, type TransmitOf, update } from '../support.ts'

type Hello = TransmitOf<'hello'>
type Want = TransmitOf<'want'> | TransmitOf<'compare'>

interface Listed {
  readonly names: readonly string[]
  readonly from: Address
  readonly purpose: string
}

interface Rig extends Tables {
  readonly greetings: Greetings
  /** The lists that came in whole. */
  readonly lists: Listed[]
  hellos(nowMs?: number): readonly Hello[]
  wants(nowMs: number): readonly Want[]
}

function rig(): Rig {
  const table = tables()
  const lists: Listed[] = []
  const listed = ({ updates }: Findings, { address: from }: Source, purpose: string): void =>
    void lists.push({ names: updates.map(({ claim }) => claim.name), from, purpose })
  const greetings = new Greetings({ ...table, observes: false, nonces: seeded(4), mergeList: listed, announce: () => {} }, at(0))
  return {
    ...table, greetings, lists,
    hellos(nowMs) {
      if (nowMs !== undefined) greetings.duties(at(nowMs))
      return ofKind(table.sent(), 'hello')
    },
    wants(nowMs) {
      greetings.duties(at(nowMs))
      const sent = table.sent()
      return [...ofKind(sent, 'want'), ...ofKind(sent, 'compare')]
    },
  }
}

const [B, C] = [addressOf('b'), addressOf('c')]
const ONE_MEMBER: Digest = { ...NO_DIGEST, count: 1 }
const COOKIE = new Uint8Array(16).fill(3)

function greet(table: Rig, nowMs: number, ...addresses: readonly Address[]): readonly Hello[] {
  table.greetings.greet(addresses, at(nowMs))
  return table.hellos()
}

/** The answer to a hello. */
function challenge(table: Rig, hello: Hello | undefined, nowMs: number, digest: Digest = ONE_MEMBER): boolean {
  return challengeOn(table, hello?.message.nonce as Nonce, nowMs, digest)
}

function challengeOn(table: Rig, nonce: Nonce, nowMs: number, digest: Digest = ONE_MEMBER): boolean {
  return table.greetings.challenged({ kind: 'challenge', nonce, cookie: COOKIE, digest, hasJoined: true }, claim('x'), at(nowMs))
}

/** The whole list of a source, of one name, in one page; to who compares, that there is nobody else. */
function giveList(table: Rig, want: Want | undefined, nowMs: number, name = 'x'): boolean {
  const { nonce, kind } = (want as Want).message
  const given = { what: 'prints', bits: 0, buckets: [0], prints: [] } as const
  if (kind === 'compare') return table.greetings.page({ kind: 'compared', nonce, given }, [], name, at(nowMs))
  return table.greetings.page({ kind: 'page', nonce, after: '', through: name, last: true }, [update(name)], name, at(nowMs))
}

/** Whether the seeds are to be looked up now. If so, the member x is one, and answers that its list is the same. */
function looksUpSeeds(table: Rig, nowMs: number): boolean {
  table.greetings.duties(at(nowMs))
  if (!table.told().includes('seek-seeds')) return false
  challenge(table, greet(table, nowMs, addressOf('x'))[0], nowMs, table.members.digest(at(nowMs)))
  return true
}

describe('R1 A seed that has not joined', () => {
  const reply = (table, hello, nowMs, count, hasJoined) =>
    table.greetings.challenged({ kind: 'challenge', nonce: hello.message.nonce, cookie: COOKIE, digest: { ...NO_DIGEST, count }, hasJoined }, claim('x'), at(nowMs))
  const sources = (table, nowMs) => table.wants(nowMs).map(({ to }) => to)

  it.each([[1, undefined, []], [2, undefined, [B]], [1, true, [B]], [9, false, []]])('is told by a count of %i and hasJoined %s', (count, hasJoined, asked) => {
    const table = rig()
    reply(table, greet(table, 0, B, C)[0], 1, count, hasJoined)
    expect(sources(table, 1)).toEqual(asked)
  })

  it('gives its list once all have replied, if it is the longest', () => {
    const table = rig()
    greet(table, 0, B, C).forEach((hello, index) => reply(table, hello, 1, 1 + index, false))
    expect(sources(table, 1)).toEqual([C])
  })

  it('gives it only when no lookup is in progress', () => {
    const table = rig()
    table.greetings.greet([B], at(0), [], true)
    reply(table, table.hellos()[0], 1, 1, false)
    expect(sources(table, 100)).toEqual([])
    greet(table, 101, B)
    expect(sources(table, 101)).toEqual([B])
  })

  it('gives way to a joined seed that replies after the timeout', () => {
    const table = rig()
    const [toB, toC] = greet(table, 0, B, C)
    reply(table, toB, 1, 1, false)
    table.greetings.judge(at(251), at(251))
    expect(sources(table, 251)).toEqual([B])
    reply(table, toC, 252, 2, true)
    expect(sources(table, 252)).toEqual([C])
  })

  it('gives its list if the joined seeds reply but send none', () => {
    const table = rig()
    const D = addressOf('d')
    const asked = []
    table.greetings.greet([B, C, D], at(0))
    for (let nowMs = 0; nowMs < 3500; nowMs += 10) {
      table.greetings.duties(at(nowMs))
      const sent = table.sent()
      asked.push(...ofKind(sent, 'want').map(({ to }) => to))
      for (const hello of ofKind(sent, 'hello')) reply(table, hello, nowMs, 5, hello.to !== D)
    }
    expect([...new Set(asked)]).toEqual([B, C, D])
    expect(asked.filter((to) => to === D).length).toBeGreaterThan(1)
  })

  it('does not replace a joined seed’s list while the name is being settled', () => {
    const table = rig()
    const [toB, toC] = greet(table, 0, B, C)
    reply(table, toB, 1, 2, true)
    giveList(table, table.wants(1)[0], 2)
    reply(table, toC, 3, 1, false)
    expect(sources(table, 3)).toEqual([])
  })
})

describe('R1 An empty list', () => {
  it('is no join, and its source is greeted again after the usual wait', () => {
    const table = rig()
    challenge(table, greet(table, 0, B)[0], 1)
    const { nonce } = table.wants(1)[0].message
    table.greetings.page({ kind: 'page', nonce, after: '', through: '', last: true }, [], 'x', at(2))
    expect([table.lists, table.hellos(249), table.hellos(250).map(({ to }) => to)]).toEqual([[], [], [B]])
  })
})

describe('Seeds', () => {
  it('R1 are to be looked up at once, then each 2.5 s until the list is in', () => {
    const table = rig()
    table.greetings.seeds.start(at(100))
    expect(table.greetings.earliest()).toBe(100)
    const asked: number[] = []
    for (let nowMs = 0; nowMs < 6000; nowMs += 100) {
      table.greetings.duties(at(nowMs))
      if (table.told().includes('seek-seeds')) asked.push(nowMs)
    }
    expect(asked).toEqual([100, 2600, 5100])
  })

  it('H3 are looked up again half a second after the list is in, when lists have come to rest, and then each 30 s for ever', () => {
    const table = rig()
    table.know('x')
    table.greetings.seeds.start(at(0))
    table.greetings.duties(at(0))
    table.told()
    table.greetings.markSettled(at(500))
    const asked: number[] = []
    for (let nowMs = 500; nowMs < 100_000; nowMs += 500) if (looksUpSeeds(table, nowMs)) asked.push(nowMs)
    expect(asked).toEqual([1000, 3000, 33_000, 63_000, 93_000])
  })

  it('H3 of which none answers are looked up again soon, and ever more rarely, until one does', () => {
    const table = rig()
    table.know('x')
    table.greetings.markSettled(at(0))
    table.greetings.seeds.start(at(20_000))
    const asked: number[] = []
    for (let nowMs = 20_000; nowMs < 120_000; nowMs += 100) {
      table.greetings.duties(at(nowMs))
      if (table.told().includes('seek-seeds')) asked.push(nowMs)
    }
    for (const [index, nowMs] of asked.slice(1).entries()) {
      const before = asked[index] as number
      const mostMs = Math.max(2500, 0.1 * (before - 20_000))
      expect(nowMs - before).toBeGreaterThanOrEqual(index === 0 ? 500 : mostMs / 2)
      expect(nowMs - before).toBeLessThanOrEqual(mostMs + 100) // it is woken each 100 ms here
    }
    const answered: number[] = []
    for (let nowMs = 120_000; nowMs < 200_000; nowMs += 100) if (looksUpSeeds(table, nowMs)) answered.push(nowMs)
    const first = answered[0] as number
    expect(answered).toEqual([first, first + 30_000, first + 60_000])
  })

  it.each([['before', 0], ['after', 520]])('H3 are looked up again much sooner by a newcomer that is greeted itself, %s it has the list', (_, greetedMs) => {
    const table = rig()
    table.know('x')
    table.greetings.seeds.start(at(0))
    const asked: number[] = []
    for (let nowMs = 0; nowMs < 40_000; nowMs += 10) {
      if (nowMs === greetedMs) table.greetings.seeds.onNewcomer(at(nowMs))
      if (nowMs === 500) table.greetings.markSettled(at(nowMs))
      if (looksUpSeeds(table, nowMs)) asked.push(nowMs)
    }
    expect(asked).toEqual([0, 550, 1000, 3000, 33_000])
  })

  it('H3 are looked up soon when the member at one of their addresses has gone, unless it refutes that', () => {
    const table = rig()
    table.know('w', 'x', 'y', 'z')
    table.greetings.markSettled(at(0))
    table.greetings.seeds.start(at(20_000))
    table.greetings.duties(at(20_000))
    for (const hello of greet(table, 20_000, addressOf('x'), addressOf('y'))) challenge(table, hello, 20_001, table.members.digest(at(20_001)))
    const nextAfter = (gone: string, nowMs: number): number => {
      table.members.setVerdict(table.members.get(gone)!, 'gone')
      table.greetings.duties(at(nowMs))
      return (table.greetings.earliest() as number) - nowMs
    }
    expect(nextAfter('z', 30_000)).toBe(20_000)
    const soonMs = nextAfter('x', 32_000)
    expect([soonMs >= 500, soonMs <= 2500]).toEqual([true, true])
    table.members.setVerdict(table.members.get('x')!, 'alive')
    table.greetings.duties(at(32_100))
    expect(table.greetings.earliest()).toBe(50_000)
  })

  it('H3 that nobody named are never looked up', () => {
    const table = rig()
    table.greetings.markSettled(at(0))
    table.greetings.duties(at(100_000))
    expect([table.told(), table.greetings.earliest()]).toEqual([[], undefined])
  })

  it('R1 are greeted all at once, each with a number of its own', () => {
    const hellos = greet(rig(), 0, B, C)
    expect(hellos.map(({ to, message }) => [to, message.purpose])).toEqual([[B, 'join'], [C, 'join']])
    expect(new Set(hellos.map(({ message }) => message.nonce)).size).toBe(2)
  })

  it('R1 that are silent are greeted again and again, ever more rarely down to each 2.5 s', () => {
    const table = rig()
    greet(table, 0, B)
    const again: number[] = []
    for (let nowMs = 0; nowMs < 12_000; nowMs += 250) if (table.hellos(nowMs).length > 0) again.push(nowMs)
    expect(again).toEqual([250, 750, 1750, 3750, 6250, 8750, 11_250])
  })

  it('R1 that are named anew keep their number and their patience; those named no more are forgotten', () => {
    const table = rig()
    const [hello] = greet(table, 0, B, C)
    expect(greet(table, 100, B)).toEqual([])
    expect([table.greetings.earliest(), challenge(table, hello, 110)]).toEqual([250, true])
    expect(table.hellos(9000)).toEqual([])
  })
})

describe('R1 The first seed that answers', () => {
  it('gives its list: it is asked with the cookie that it sent', () => {
    const table = rig()
    const [toB, toC] = greet(table, 0, B, C)
    expect(challenge(table, toC, 10)).toBe(true)
    expect(table.greetings.earliest()).toBe(10)
    const [want, ...others] = table.wants(10)
    const message = { kind: 'want', nonce: toC?.message.nonce, cookie: COOKIE, after: '', credit: 32 }
    expect([want?.to, want?.message, others]).toEqual([C, message, []])
    expect([challenge(table, toB, 11), table.wants(11)]).toEqual([true, []])
    // Who has read the number of the greeting answers it too, as somebody else.
    expect(giveList(table, want, 20, 'made-up')).toBe(false)
    expect([giveList(table, want, 20), table.lists]).toEqual([true, [{ names: ['x'], from: C, purpose: 'join' }]])
    expect([table.greetings.isSettled, table.counters.repairs]).toEqual([false, 0])
  })

  it('is not greeted any more', () => {
    const table = rig()
    const [hello] = greet(table, 0, B)
    challenge(table, hello, 10)
    table.wants(10)
    expect(table.hellos(255)).toEqual([])
  })

  it('gives way to another that has answered when it falls silent, and is greeted anew', () => {
    const table = rig()
    const [toB, toC] = greet(table, 0, B, C)
    challenge(table, toB, 10)
    challenge(table, toC, 11)
    for (const nowMs of [20, 300, 600, 900, 1200]) expect(table.wants(nowMs).map(({ to }) => to)).toEqual([B])
    const [again] = table.hellos(1500)
    expect([again?.to, again?.message.nonce === toB?.message.nonce]).toEqual([B, false])
    const [want] = table.wants(1510)
    expect(want?.to).toEqual(C)
    expect(giveList(table, want, 1520)).toBe(true)
    expect(table.lists).toEqual([{ names: ['x'], from: C, purpose: 'join' }])
  })
})

describe('A5 Answers that nobody asked for', () => {
  it('are recognised: a challenge with a nonce that was not sent, or a second one', () => {
    const table = rig()
    const [hello] = greet(table, 0, B)
    expect(challengeOn(table, 'f'.repeat(16) as Nonce, 10)).toBe(false)
    expect([challenge(table, hello, 10), challenge(table, hello, 11)]).toEqual([true, false])
  })

  it('are recognised: a page without a request', () => {
    const table = rig()
    const [hello] = greet(table, 0, B)
    expect(giveList(table, hello as unknown as Want, 10)).toBe(false)
    expect(table.lists).toEqual([])
  })
})

describe('R1 A seed that is this member itself', () => {
  it('is known when its own hello comes back, and is not greeted again', () => {
    const table = rig()
    const [toB, toC] = greet(table, 0, B, C)
    table.greetings.metSelf(toB?.message.nonce as Nonce)
    expect([table.greetings.status(B), table.greetings.onlySelf]).toEqual(['self', false])
    table.greetings.metSelf(toC?.message.nonce as Nonce)
    expect([table.greetings.onlySelf, table.hellos(9000)]).toEqual([true, []])
    table.greetings.markSettled(at(9000))
    expect(greet(table, 9001, B, C)).toEqual([])
  })

  it('is told from a member that was greeted for a repair: there somebody has sent the hello back, and it is forgotten', () => {
    const table = rig()
    table.know('x')
    table.greetings.markSettled(at(0))
    table.greetings.compare({ ...NO_DIGEST, count: 5 }, B, at(20_000))
    table.greetings.metSelf(table.hellos()[0]?.message.nonce as Nonce)
    expect([table.greetings.status(B), table.hellos(60_000)]).toEqual(['silent', []])
  })

  it('is another after all once that answers, as anybody can send a hello back', () => {
    const table = rig()
    const [hello] = greet(table, 0, B)
    table.greetings.metSelf(hello?.message.nonce as Nonce)
    expect(challenge(table, hello, 10)).toBe(true)
    expect(table.wants(10).map(({ to }) => to)).toEqual([B])
  })

  it('is greeted anew in the next round, for the same reason', () => {
    const table = rig()
    table.greetings.seeds.start(at(0))
    table.hellos(0)
    const [hello] = greet(table, 0, B)
    table.greetings.metSelf(hello?.message.nonce as Nonce)
    table.greetings.markSettled(at(0))
    table.hellos(500)
    expect(greet(table, 500, B).map(({ to }) => to)).toEqual([B])
  })

  it('is not what a member without seeds has', () => {
    expect(rig().greetings.onlySelf).toBe(false)
  })
})

describe('What came of a seed', () => {
  it('is `no answer`, then `answered, but its list did not come`', () => {
    const table = rig()
    const [hello] = greet(table, 0, B)
    expect([table.greetings.status(B), table.greetings.status(C)]).toEqual(['silent', 'silent'])
    challenge(table, hello, 10)
    expect(table.greetings.status(B)).toBe('replied')
  })
})

describe('R2 A list that does not come', () => {
  it.each([[1, 50], [10, 80], [100, 250]])('from a seed that answered within %i ms is asked for again after %i, and then after the whole timeout', (tookMs, againMs) => {
    const table = rig()
    challenge(table, greet(table, 0, B)[0], tookMs)
    const askedAfter = Array.from({ length: againMs + 300 }, (_, ms) => ms).filter((ms) => table.wants(tookMs + ms).length > 0)
    expect(askedAfter).toEqual([0, againMs, againMs + table.settings.requestTimeoutMs])
  })
})

describe('Once joined', () => {
  const OTHER: Digest = { sum: 99, count: 3, quietMs: 60_000 }

  /** Joined at 0; it is 20 s. Nothing has changed since. */
  function joined(): Rig {
    const table = rig()
    table.greetings.markSettled(at(0))
    return table
  }

  it('H3 seeds are greeted to mend, three times at most', () => {
    const table = joined()
    expect(greet(table, 20_000, B).map(({ message }) => message.purpose)).toEqual(['repair'])
    const again: number[] = []
    for (let nowMs = 20_000; nowMs < 30_000; nowMs += 250) if (table.hellos(nowMs).length > 0) again.push(nowMs)
    expect([again, table.greetings.earliest()]).toEqual([[20_250, 20_750], undefined])
  })

  it('R4 a seed that has the same list is left alone', () => {
    const table = joined()
    const [hello] = greet(table, 20_000, B)
    expect(challenge(table, hello, 20_001, table.members.digest(at(20_001)))).toBe(true)
    expect([table.wants(20_001), table.greetings.earliest()]).toEqual([[], undefined])
    expect(table.greetings.status(B)).toBe('silent')
  })

  it('H3 a seed is greeted anew each time, also one that answered before and was not needed', () => {
    const table = rig()
    const [toB, toC] = greet(table, 0, B, C)
    challenge(table, toB, 10)
    const [want] = table.wants(10)
    challenge(table, toC, 11)
    giveList(table, want, 20)
    table.greetings.markSettled(at(20))
    expect(greet(table, 2000, B, C).map(({ to }) => to)).toEqual([B, C])
    expect(greet(table, 32_000, B, C).map(({ to }) => to)).toEqual([B, C])
  })

  it('R5 with a seed that has another list lists are compared', () => {
    const table = joined()
    const [hello] = greet(table, 20_000, B)
    challenge(table, hello, 20_001, OTHER)
    const [want] = table.wants(20_001)
    expect([giveList(table, want, 20_002), table.lists[0]?.purpose, table.counters.repairs]).toEqual([true, 'repair', 1])
  })

  it.each([
    ['though its list has just changed', { ...OTHER, quietMs: 0 }, [C]],
    ['unless they are the same by then', undefined, []],
  ])('R4 a member that sent another digest is greeted, and lists are compared %s', (_, digest, compared) => {
    const table = joined()
    table.greetings.compare(OTHER, C, at(20_000))
    const [hello] = table.hellos()
    expect([hello?.to, hello?.message.purpose]).toEqual([C, 'repair'])
    challenge(table, hello, 20_001, digest ?? table.members.digest(at(20_001)))
    expect(table.wants(20_001).map(({ to }) => to)).toEqual(compared)
  })

  it.each([
    ['a backlog: a member is greeted at the end of each gap', BACKLOG + 1, false, [1, 2, 3, 4]],
    ['less: nobody is', BACKLOG, false, []],
    ['only what can wait: nobody is', BACKLOG + 1, true, []],
  ])('R8 gossip has %s', (_, updates, isPatient, gaps) => {
    const table = joined()
    table.know('x')
    for (let number = 0; number < updates; number++) table.queue.add(update(`n${number}`), at(0), { isPatient })
    const greetedAt: number[] = []
    for (let nowMs = 0; nowMs < 10_000; nowMs += 10) {
      if (nowMs === 3.5 * BACKLOG_REPAIR_GAP_MS) table.queue.flush()
      for (const hello of table.hellos(nowMs)) {
        greetedAt.push(nowMs / BACKLOG_REPAIR_GAP_MS)
        challenge(table, hello, nowMs, table.members.digest(at(nowMs)))
      }
    }
    expect(greetedAt).toEqual(gaps)
  })

  it('R4 a member whose digest differs in the count alone is greeted: sums may be equal by chance', () => {
    const table = joined()
    const { sum, count, quietMs } = table.members.digest(at(20_000))
    table.greetings.compare({ sum, count: count + 1, quietMs }, C, at(20_000))
    expect(table.hellos().map(({ to }) => to)).toEqual([C])
  })

  it('R4 a member that sent the same digest is not', () => {
    const table = joined()
    table.greetings.compare(table.members.digest(at(20_000)), C, at(20_000))
    expect(table.hellos()).toEqual([])
  })

  it('R5 one difference is mended at a time, and the next a second later', () => {
    const table = joined()
    table.greetings.compare(OTHER, B, at(20_000))
    table.greetings.compare(OTHER, C, at(20_500))
    const [hello, ...others] = table.hellos()
    expect([hello?.to, others]).toEqual([B, []])
    challenge(table, hello, 20_600)
    const [want] = table.wants(20_600)
    table.greetings.compare(OTHER, C, at(29_000))
    expect(table.hellos()).toEqual([])
    giveList(table, want, 29_000)
    table.greetings.compare(OTHER, C, at(29_999))
    expect(table.hellos()).toEqual([])
    table.greetings.compare(OTHER, C, at(30_000))
    expect(table.hellos().map(({ to }) => to)).toEqual([C])
  })

  it('A6 a member that gave its list or had nothing to mend is forgotten: greetings do not pile up', () => {
    const table = joined()
    for (let number = 0; number < 5; number++) {
      const nowMs = 20_000 + 5000 * number
      const address = addressOf(`peer-${number}`)
      table.greetings.compare(OTHER, address, at(nowMs))
      challenge(table, table.hellos()[0], nowMs + 1)
      giveList(table, table.wants(nowMs + 1)[0], nowMs + 2)
      expect(table.greetings.status(address)).toBe('silent')
    }
  })

  it.each([
    ['goes on when its partner refutes', 1, [C]],
    ['ends when its partner restarts, since the new instance would reject the cookie', 2, []],
  ])('R5 a repair %s', (_, life, retried) => {
    const table = joined()
    table.know('x')
    table.greetings.compare(OTHER, C, at(20_000))
    challenge(table, table.hellos()[0], 20_001)
    expect(table.wants(20_001)).toHaveLength(1)
    table.memberRules.take(update('x', { life, incarnation: 5000 }), at(20_002), false)
    expect(table.wants(20_400).map(({ to }) => to)).toEqual(retried)
  })

  it('R2 a source that falls silent is given up', () => {
    const table = joined()
    table.greetings.compare(OTHER, C, at(20_000))
    challenge(table, table.hellos()[0], 20_001)
    for (const nowMs of [20_100, 20_400, 20_700, 21_000, 21_300]) expect(table.wants(nowMs)).toHaveLength(1)
    expect([table.wants(21_600), table.greetings.earliest()]).toEqual([[], undefined])
  })
})

describe('W4 Members that are asked after an absence', () => {
  function back(): Rig {
    const table = rig()
    table.greetings.seeds.start(at(0))
    const [hello] = greet(table, 0, B)
    challenge(table, hello, 1)
    giveList(table, table.wants(2)[0], 3)
    table.greetings.markSettled(at(3))
    table.sent()
    table.greetings.comeBack([{ name: 'x', address: C }], at(100_000))
    return table
  }

  it('give the list also where the seeds are looked up meanwhile, and are gone', () => {
    const table = back()
    const [toMember] = table.hellos()
    expect(toMember?.to).toEqual(C)
    greet(table, 100_000, B)
    expect(challenge(table, toMember, 100_001)).toBe(true)
    expect(giveList(table, table.wants(100_002)[0], 100_003)).toBe(true)
    expect(table.lists.at(-1)).toEqual({ names: ['x'], from: C, purpose: 'return' })
  })

  it('give it only if they are those members: another service may have their address by now, unless a seed leads there', () => {
    for (const isSeed of [false, true]) {
      const table = rig()
      table.greetings.markSettled(at(0))
      table.greetings.comeBack([{ name: 'y', address: C }], at(100_000))
      const [hello] = table.hellos()
      if (isSeed) greet(table, 100_000, C)
      expect(challenge(table, hello, 100_001)).toBe(isSeed)
      expect(table.wants(100_002)).toHaveLength(isSeed ? 1 : 0)
    }
  })

  it('are forgotten once one of them has given it', () => {
    const table = rig()
    table.greetings.markSettled(at(0))
    table.greetings.comeBack([B, C].map((address) => ({ name: 'x', address })), at(100_000))
    const hellos = table.hellos()
    for (const hello of hellos) challenge(table, hello, 100_001)
    expect(table.greetings.open).toBe(2)
    giveList(table, table.wants(100_002)[0], 100_003)
    expect(table.greetings.open).toBe(0)
  })

  it('are greeted three times also by a member that has not joined, and do not keep it from finding itself alone', () => {
    const table = rig()
    const [self] = greet(table, 0, B)
    table.greetings.metSelf(self?.message.nonce as Nonce)
    table.greetings.compare({ sum: 7, count: 3, quietMs: 60_000 }, C, at(60_000))
    expect(table.hellos().map(({ to }) => to)).toEqual([C])
    expect(table.greetings.onlySelf).toBe(true)
    let hellos = 1
    for (let nowMs = 60_000; nowMs < 120_000; nowMs += 100) hellos += table.hellos(nowMs).length
    expect([hellos, table.greetings.open]).toEqual([ATTEMPTS_ONCE_JOINED, 0])
  })

  it('are not greeted again where they were a seed and are none any more', () => {
    const table = rig()
    const [hello] = greet(table, 0, B)
    challenge(table, hello, 1)
    expect(table.wants(2)).toHaveLength(1)
    greet(table, 3, C)
    let toFormer = 0
    for (let nowMs = 3; nowMs < 60_000; nowMs += 100) toFormer += table.hellos(nowMs).filter(({ to }) => to === B).length
    expect(toFormer).toBe(0)
  })
})

describe('R1 A member that has no list yet', () => {
  const isListWanted = (want: Want | undefined) => want?.message.kind === 'want'

  it.each([
    ['a seed', (table: Rig) => table.greetings.greet([B], at(0))],
    ['a member behind a load balancer', (table: Rig) => table.greetings.askForList(B, at(0))],
  ])('takes the list of %s although a repair with it comes due', (_, ask) => {
    const table = rig()
    ask(table)
    table.hellos()
    table.greetings.check(B, at(53))
    challenge(table, table.hellos()[0], 55)
    giveList(table, table.wants(55)[0], 57)
    expect(table.lists).toEqual([{ names: ['x'], from: B, purpose: 'join' }])
  })

  it('drops a repair with another member when its seed replies', () => {
    const table = rig()
    const [toSeed] = greet(table, 0, B)
    table.greetings.check(C, at(53))
    challenge(table, table.hellos()[0], 55)
    expect(isListWanted(table.wants(55)[0])).toBe(false)
    challenge(table, toSeed, 56)
    const [want] = table.wants(56)
    expect(isListWanted(want)).toBe(true)
    giveList(table, want, 58)
    expect(table.lists).toEqual([{ names: ['x'], from: B, purpose: 'join' }])
    expect(table.greetings.open).toBe(0)
  })
})

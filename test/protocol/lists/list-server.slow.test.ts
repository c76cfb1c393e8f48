import { describe, expect, it } from 'vitest'
import { ListServer, PAGES_PER_SECOND, SUMMED_PER_PAGE } from '../../../src/protocol/lists/list-server.ts'
import { REQUEST_ATTEMPTS } from '../../../src/protocol/lists/session.ts'
import { compareNames, FINEST_BITS } from '../../../src/protocol/members/table.ts'
import type { Entry } from '../../../src/protocol/members/table.ts'
import type { Transmit } from '../../../src/protocol/outbox.ts'
import { type Address, type Claim, CREDIT_LIMIT, type Life, type Message, type Update } from '../../../src/protocol/types.ts'
import { HmacCookies } from '../../../src/wire/cookies.ts'
import { DATAGRAM_LIMIT, HELLO_MIN_BYTES, METADATA_LIMIT, NAME_LIMIT, TAIL_LIMIT } from '../../../src/wire/limits.ts'
import { at, claim, CODEC, nonce, ofKind, read, STRANGE, type Tables, tables, update, words } from '../support.ts'

type Page = Extract<Message, { kind: 'page' }>
type Want = Extract<Message, { kind: 'want' }>

interface Rig extends Tables {
  readonly server: ListServer
  /** The nonce and cookie of another greeting. */
  greeted(number: number): Pick<Want, 'nonce' | 'cookie'>
  /** A request with the cookie that its address was sent. */
  want(change?: Partial<Want>): Want
  /** Asks, and returns the pages as they arrive; undefined if it was refused. */
  ask(change?: Partial<Want>, asker?: Life): readonly PageSeen[] | undefined
}

interface PageSeen {
  readonly page: Page
  readonly updates: readonly Update[]
}

const ASKER = claim('z')

function rig(options: { readonly self?: Claim; readonly hasJoined?: boolean } = {}): Rig {
  const table = tables(options)
  const { members, writer, outbox } = table
  const cookies = new HmacCookies({ secret: new Uint8Array(16) })
  const server = new ListServer({ members, join: { hasJoined: options.hasJoined ?? true }, detector: { conflict: { runningPredecessor() {} } }, codec: CODEC, cookies, writer, outbox, memberRules: table.memberRules }, at(0))
  const want = (change: Partial<Want> = {}): Want => ({
    kind: 'want', nonce: nonce(1), cookie: cookies.bake(STRANGE, nonce(1), at(0)), after: '', credit: 32, ...change,
  })
  return {
    ...table, server, want,
    greeted: (number) => ({ nonce: nonce(number), cookie: cookies.bake(STRANGE, nonce(number), at(0)) }),
    ask(change, asker = ASKER) {
      if (!server.want(want(change), asker, STRANGE, at(0))) return undefined
      return ofKind(table.sent(), 'page').map(({ packet, message }) => ({ page: message, updates: read(packet).updates }))
    },
  }
}

/** Members with so much metadata that five or so fill a page. */
function crowd(table: Tables, count: number): readonly string[] {
  const names = Array.from({ length: count }, (_, number) => `n${number}`)
  for (const name of names) table.memberRules.take(update(name, { metadata: new Uint8Array(200) }), at(0), false)
  return names
}

function said(pages: readonly PageSeen[] | undefined): readonly string[] {
  return (pages ?? []).flatMap(({ updates }) => updates.map((each) => words(each.claim)))
}

describe('A2 A member that says hello', () => {
  it.each([
    ['join', 0, true, true],
    ['join', 0, false, undefined],
    ['join', 3, true, undefined],
    ['observe', 3, false, false],
    ['repair', 0, true, undefined],
  ])('R1 is told whether the seed has joined only where the count misleads: %s, %i peers, %s', (purpose, peers, hasJoined, told) => {
    const table = rig({ hasJoined })
    crowd(table, peers)
    table.server.hello({ kind: 'hello', nonce: nonce(7), purpose }, STRANGE, at(100))
    expect(ofKind(table.sent(), 'challenge').map(({ message }) => message.hasJoined)).toEqual([told])
  })

  it('gets a challenge and nothing else, smaller than the hello itself', () => {
    const table = rig()
    crowd(table, 3)
    table.memberRules.take(update('news'), at(0), true)
    table.server.hello({ kind: 'hello', nonce: nonce(7), purpose: 'join' }, STRANGE, at(100))
    const [sent, ...others] = table.sent() as [Transmit, ...Transmit[]]
    expect([sent.to, sent.packet.updates, others]).toEqual([STRANGE, [], []])
    expect(sent.packet.message).toMatchObject({ kind: 'challenge', nonce: nonce(7), digest: table.members.digest(at(100)) })
    expect(CODEC.encode(sent.packet).length).toBeLessThan(HELLO_MIN_BYTES)
  })
})

describe('A member that wants the list', () => {
  it.each<[string, Partial<Want>, Address, number]>([
    ['with a cookie that it made up', { cookie: new Uint8Array(16) }, STRANGE, 0],
    ['with an empty cookie', { cookie: new Uint8Array(0) }, STRANGE, 0],
    ['from another address than the cookie was sent to', {}, { ...STRANGE, port: 8 }, 0],
    ['for another nonce', { nonce: nonce(2) }, STRANGE, 0],
    ['with a cookie of the epoch before the last', {}, STRANGE, 60_000],
  ])('A2 gets nothing %s', (_, change, from, nowMs) => {
    const table = rig()
    crowd(table, 3)
    expect(table.server.want(table.want(change), ASKER, from, at(nowMs))).toBe('cookie')
    expect(table.sent()).toEqual([])
  })

  it('A2 gets it with a cookie of the last epoch', () => {
    const table = rig()
    expect(table.server.want(table.want(), ASKER, STRANGE, at(59_999))).toBe('given')
    expect(table.sent()).toHaveLength(1)
  })

  it('A2 is served no more pages than a member gives in a second, and again when there are some', () => {
    const table = rig()
    table.know(...Array.from({ length: 1000 }, (_, number) => `n${number}`))
    const outcomes = new Set<string>()
    let pages = 0
    for (let request = 0; request < PAGES_PER_SECOND; request++) {
      outcomes.add(table.server.want(table.want(table.greeted(request)), ASKER, STRANGE, at(0)))
      pages += table.sent().length
    }
    expect([pages, [...outcomes]]).toEqual([PAGES_PER_SECOND, ['given', 'busy']])
    const compare: Message = { kind: 'compare', nonce: nonce(1), cookie: table.want().cookie, wanted: { what: 'sums', bits: 12, from: 0 }, credit: 32 }
    expect(table.server.compare(compare, STRANGE, at(0))).toBe('busy')
    expect([table.server.compare(compare, STRANGE, at(4)), table.sent().length]).toEqual(['given', 6])
  })

  it('A2 pays for sums by the length of the list, however few it asks for', () => {
    const table = rig()
    const pagesEach = 4
    table.know(...Array.from({ length: (pagesEach - 1) * SUMMED_PER_PAGE }, (_, number) => `n${number}`))
    const compare: Message = { kind: 'compare', nonce: nonce(1), cookie: table.want().cookie, wanted: { what: 'sums', bits: 0, from: 0 }, credit: 1 }
    let given = 0
    for (let request = 0; request < PAGES_PER_SECOND; request++) {
      if (table.server.compare({ ...compare, ...table.greeted(request) }, STRANGE, at(0)) === 'given') given++
    }
    expect([given, table.sent().length]).toEqual([PAGES_PER_SECOND / pagesEach, PAGES_PER_SECOND / pagesEach])
  })

  it('A2 pays for sums by the number of buckets too', () => {
    const table = rig()
    const compare: Message = { kind: 'compare', nonce: nonce(1), cookie: table.want().cookie, wanted: { what: 'sums', bits: FINEST_BITS, from: 0 }, credit: 1 }
    const outcomes = Array.from({ length: 500 }, (_, request) => table.server.compare({ ...compare, ...table.greeted(request) }, STRANGE, at(0)))
    expect([outcomes[0], outcomes.at(-1)]).toEqual(['given', 'busy'])
  })

  it('A2 gets no sums of more buckets than the longest list needs', () => {
    const table = rig()
    const compare: Message = { kind: 'compare', nonce: nonce(1), cookie: table.want().cookie, wanted: { what: 'sums', bits: FINEST_BITS + 1, from: 0 }, credit: 1 }
    expect([table.server.compare(compare, STRANGE, at(0)), table.sent()]).toEqual(['busy', []])
  })

  it.each<[string, Partial<Message>]>([
    ['for the list', { kind: 'want', after: '' }],
    ['for sums', { kind: 'compare', wanted: { what: 'sums', bits: 10, from: 0 } }],
    ['for records', { kind: 'compare', wanted: { what: 'records', places: Array.from({ length: 200 }, (_, place) => place) } }],
  ])('A2 gets hardly more for copies of a request than where packets are lost: %s', (_, part) => {
    const table = rig()
    crowd(table, 400)
    const request = { ...table.want(), ...part } as Want | Extract<Message, { kind: 'compare' }>
    const ask = (credit: number): string => {
      const asked = { ...request, credit }
      return asked.kind === 'want' ? table.server.want(asked, ASKER, STRANGE, at(0)) : table.server.compare(asked, STRANGE, at(0))
    }
    ask(CREDIT_LIMIT)
    const first = table.sent().length
    for (let copies = 0; copies < 200; copies++) ask(CREDIT_LIMIT)
    expect(table.sent().length).toBeLessThanOrEqual(2 * first + REQUEST_ATTEMPTS)
    expect(ask(CREDIT_LIMIT)).toBe('repeated')
  })

  it.each([CREDIT_LIMIT, 1])('A2 is served each time that it asks for half as many, from %i on', (first) => {
    const table = rig()
    crowd(table, 400)
    for (let attempt = 0, credit = first; attempt < REQUEST_ATTEMPTS; attempt++, credit = Math.max(1, credit >> 1)) {
      expect(table.server.want(table.want({ credit }), ASKER, STRANGE, at(0))).toBe('given')
      expect(table.sent()).toHaveLength(credit)
    }
  })

  it('R2 gets all members that are not gone, the server itself included, in the order of the list', () => {
    const table = rig()
    const names = crowd(table, 40)
    table.memberRules.take(update('n3', { state: 'left' }), at(0), false)
    table.memberRules.take(update('n4', { state: 'suspect', metadata: new Uint8Array(200) }), at(0), false)
    const there = ['a', ...names].filter((name) => name !== 'n3').sort(compareNames)
    expect(said(table.ask())).toEqual(there.map((name) => `${name} ${name === 'n4' ? 'suspect' : 'alive'} 1`))
  })

  it('R2 is told behind the living who failed in the last hour, the last first, and neither who left nor who was never a member', () => {
    const table = rig()
    const names = crowd(table, 20)
    const fail = (name: string, nowMs: number): void => {
      const entry = table.members.get(name) as Entry
      table.memberRules.suspect(entry, false, at(nowMs))
      table.suspicions.hurry(entry)
      table.memberRules.judgeSuspects(at(nowMs + 1e6), at(nowMs))
    }
    fail('n7', -3_600_000)
    fail('n3', -3_599_999)
    fail('n9', -5)
    table.memberRules.take(update('n5', { state: 'left' }), at(0), false)
    table.memberRules.take(update('made-up', { state: 'failed' }), at(0), false)
    const all = said(table.ask())
    expect(all.slice(-2)).toEqual(['n9 failed 1', 'n3 failed 1'])
    expect(all.filter((each) => each.includes('alive'))).toHaveLength(1 + names.length - 4)
    expect(said(table.ask({}, claim('n9'))), 'about itself first of all').toEqual(['n9 failed 1', ...all.filter((each) => !each.startsWith('n9'))])
  })

  it('R2 is told of as many of them as fit one page', () => {
    const table = rig()
    const names = crowd(table, 200)
    for (const name of names.slice(0, 100)) table.memberRules.suspect(table.members.get(name) as Entry, true, at(-1000))
    table.memberRules.judgeSuspects(at(1e6), at(-1000))
    const pages = table.ask() ?? []
    const failed = pages.map(({ updates }) => updates.filter(({ claim: { state } }) => state === 'failed').length)
    expect(failed.reduce((sum, count) => sum + count)).toBeGreaterThan(10)
    expect(failed.slice(0, -2).some((count) => count > 0)).toBe(false)
    expect(pages.map(({ page: { after, through, last } }) => last || compareNames(through, after) > 0 || after === '')).not.toContain(false)
  })

  it('R2 gets pages that join up without a gap, the last one marked', () => {
    const table = rig()
    crowd(table, 40)
    const pages = table.ask() ?? []
    expect(pages.length).toBeGreaterThan(7)
    expect(pages.map(({ page }) => page.last)).toEqual([...Array<boolean>(pages.length - 1).fill(false), true])
    for (const [index, { page, updates }] of pages.entries()) {
      expect(page.after).toBe(index === 0 ? '' : pages[index - 1]?.page.through)
      expect(page.through).toBe(updates.at(-1)?.claim.name)
      expect(page.nonce).toBe(nonce(1))
    }
  })

  it('R2 gets no more pages than it asked for, and goes on behind the last of them', () => {
    const table = rig()
    crowd(table, 40)
    const all = said(table.ask())
    const first = table.ask({ credit: 3 }) ?? []
    expect([first.length, first.at(-1)?.page.last]).toEqual([3, false])
    const rest = table.ask({ after: first.at(-1)?.page.through as string })
    expect([...said(first), ...said(rest)]).toEqual(all)
  })

  it('R2 gets an empty last page behind the last name', () => {
    const table = rig()
    const names = ['a', ...crowd(table, 5)].sort(compareNames)
    expect(table.ask({ after: names.at(-1) as string })).toEqual([
      { page: { kind: 'page', nonce: nonce(1), after: names.at(-1), through: names.at(-1), last: true }, updates: [] },
    ])
  })

  it.each(['failed', 'left'] as const)('N2 hears first of its own name, where that is held as %s', (state) => {
    const table = rig()
    crowd(table, 20)
    table.memberRules.take(update('z', { life: 9, incarnation: 70, state }), at(0), false)
    const pages = table.ask({ credit: 2 })
    expect(said(pages)[0]).toBe(`z ${state} 70`)
    expect(said(pages).filter((each) => each.startsWith('z '))).toHaveLength(1)
    expect(said(table.ask({ after: pages?.[0]?.page.through as string })).some((each) => each.startsWith('z '))).toBe(false)
    expect(said(table.ask({}, claim('other'))).some((each) => each.startsWith('z '))).toBe(false)
  })

  it('R2 hears of its own name in its place, where that is held as living', () => {
    const table = rig()
    const names = ['a', ...crowd(table, 9)].sort(compareNames)
    expect(said(table.ask({}, claim('n3')))).toEqual(names.map((name) => `${name} alive 1`))
  })
})

describe('R2 The largest records, under the longest names', () => {
  const long = (letter: string): string => letter.repeat(NAME_LIMIT)
  const host = '2001:db8:ffff:ffff:ffff:ffff:ffff:ffff'
  const largest = (name: string, state: Claim['state'], tail: number): Update => ({
    claim: {
      ...claim(name, { incarnation: 0xffff_ffff_fff0, state, address: { host, port: 65_535 }, metadata: new Uint8Array(METADATA_LIMIT) }),
      tail: tail === 0 ? undefined : new Uint8Array(tail),
    },
    accuser: state === 'suspect' ? long('x') : undefined, refused: false,
  })

  it('fit a page each: the list is given whole, and no page is too long to be sent', () => {
    const table = rig({ self: claim(long('a'), { life: 0xa }) })
    const names = [...'bcdefgh'].map(long)
    for (const name of names) table.memberRules.take(largest(name, 'suspect', TAIL_LIMIT), at(0), false)
    expect(table.server.want(table.want(), ASKER, STRANGE, at(0))).toBe('given')
    const sent = ofKind(table.sent(), 'page')
    for (const { packet } of sent) expect(CODEC.encode(packet).length).toBeLessThanOrEqual(DATAGRAM_LIMIT)
    const told = sent.flatMap(({ packet }) => read(packet).updates.map((each) => each.claim.name))
    expect(told).toEqual([long('a'), ...names].sort(compareNames))
    expect(sent.at(-1)?.message.last).toBe(true)
    for (const { message } of sent) expect(message.last || message.through !== message.after).toBe(true)
  })

  it.each([
    ['leave room for the tombstone of who asks', 0],
    ['with fields of a newer version leave it out: a page that leads no further would be refused', TAIL_LIMIT],
  ] as const)('%s', (_, tail) => {
    const table = rig({ self: claim(long('a'), { life: 0xa }) })
    const names = [...'bcd'].map(long)
    for (const name of names) table.memberRules.take(largest(name, 'suspect', tail), at(0), false)
    table.memberRules.take(largest(long('z'), 'failed', tail), at(0), false)
    const pages = table.ask({}, claim(long('z'))) ?? []
    for (const { page } of pages) expect(page.last || page.through !== page.after).toBe(true)
    const number = 0xffff_ffff_fff0
    const tombstone = tail === 0 ? [`${long('z')} failed ${number}`] : []
    const living = [long('a'), ...names].sort(compareNames)
    const inWords = living.map((name) => (name === long('a') ? `${name} alive 1` : `${name} suspect ${number}`))
    expect(said(pages)).toEqual([...tombstone, ...inWords])
  })
})

import { describe, expect, it } from 'vitest'
import { BUDGETS, budgetChecker } from '../../../sim/checks/budget.ts'
import type { MessageKind } from '../../../src/protocol/types.ts'
import { claimOf, History, type Writer } from './history.ts'

/** By the profile `lan`: a burst of 18, and 60 in a second. */
const WORST = 78

/** Key: budget. The most packets within a second of all kinds that draw on it. */
const MOST: Readonly<Partial<Record<string, number>>> = { gossip: WORST, pages: 8000, messages: 2400 }

const LIMITED = Object.entries(BUDGETS).flatMap(([kind, budget]) => {
  const most = MOST[budget]
  return most === undefined ? [] : [[kind as MessageKind, most] as const]
})

function member(): { readonly history: History; readonly writer: Writer } {
  const history = new History(budgetChecker())
  return { history, writer: history.member('a') }
}

describe('the checker of budgets', () => {
  it('lets a full bucket and what flows into it leave within a second, and no packet more', () => {
    const { history, writer } = member()
    for (let packet = 0; packet < WORST; packet++) writer.sends('gossip')
    history.wait(1001)
    for (let packet = 0; packet < WORST; packet++) writer.sends('gossip')
    expect(history.found).toEqual([])
    history.wait(999)
    writer.sends('gossip')
    expect(history.found).toEqual(['it sends more than 78 gossip packets within a second'])
  })

  it.each([[0, WORST + 18], [5000, WORST]])('%i ms after sends were blocked, allows %i gossip packets within a second', (afterMs, most) => {
    const { history, writer } = member()
    history.faults.note('blocked', 0, 'a', 500)
    history.wait(500 + afterMs)
    for (let packet = 0; packet < most; packet++) writer.sends('gossip')
    expect(history.found).toEqual([])
    writer.sends('gossip')
    expect(history.found).toEqual([`it sends more than ${most} gossip packets within a second`])
  })

  it.each(LIMITED)('finds a flood of %s packets, which is more than %i within a second', (kind, most) => {
    const { history, writer } = member()
    for (let packet = 0; packet < most; packet++) writer.sends(kind)
    expect(history.found).toEqual([])
    writer.sends(kind)
    expect(history.found).toEqual([expect.stringMatching(new RegExp(`^it sends more than ${most} .* within a second$`))])
  })

  it('counts gossip alone, each member for itself and by its own clock', () => {
    const { history, writer } = member()
    const other = history.member('b')
    for (let packet = 0; packet < WORST; packet++) writer.sends('gossip').sends('ping').sends('ack')
    other.sends('gossip')
    writer.pace = 2
    history.nowMs = 501
    writer.sends('gossip')
    expect(history.found).toEqual([])
  })

  it('lets datagrams be as long as the limit, and not longer', () => {
    const { history, writer } = member()
    writer.sends('gossip', 1232)
    expect(history.found).toEqual([])
    writer.sends('page', 1233)
    expect(history.found).toEqual(['a page has 1233 bytes, and the limit is 1232'])
  })

  it('finds more pages of lists than a member may give', () => {
    const { history, writer } = member()
    for (let page = 0; page < 8000; page++) writer.sends(page % 2 === 0 ? 'page' : 'compared')
    expect(history.found).toEqual([])
    writer.sends('page')
    expect(history.found).toEqual(['it sends more than 8000 pages within a second'])
  })

  it('finds more of the gone than there is room for', () => {
    const { history, writer } = member()
    const goes = (name: string): unknown => writer.holds(claimOf(name, 'failed', 1)).judges(name, 'gone')
    for (let gone = 0; gone <= 1152; gone++) goes(`n${gone}`)
    writer.forgets('n0')
    goes('n1153')
    expect(history.found).toEqual([])
    goes('n1154')
    expect(history.found).toEqual(['it remembers 1154 removed members, and the limit is 1152'])
  })
})

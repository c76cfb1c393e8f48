import { describe, expect, it } from 'vitest'
import { broadcastsChecker } from '../../../sim/checks/broadcasts.ts'
import { History, memberOf, type Writer } from './history.ts'

/** `a` and the two others list each other, and it says something after a second. */
function said(): { readonly history: History; readonly a: Writer; readonly b: Writer; readonly c: Writer } {
  const history = new History(broadcastsChecker())
  const [a, b, c] = ['a', 'b', 'c'].map((name) => history.member(name)) as [Writer, Writer, Writer]
  a.tells('join', memberOf('b')).tells('join', memberOf('c'))
  for (const other of [b, c]) other.tells('join', memberOf('a'))
  history.wait(1000)
  history.said(a.life, 1)
  return { history, a, b, c }
}

describe('The checker of what is said to all', () => {
  it('finds who was listed, stays, and never hears it', () => {
    const { history, b } = said()
    history.told(b.life, 'a-1', 1)
    history.end(60_999)
    expect(history.found).toEqual(['c never received what a broadcast at 1000.000 ms'])
  })

  it.each([
    [9999, []],
    [10_000, ['b, c never received what a broadcast at 1000.000 ms']],
  ])('judges a broadcast from after the faults only if it has had time to spread: %i ms', (ageMs, found) => {
    const { history } = said()
    history.wait(ageMs)
    history.end(999)
    expect(history.found).toEqual(found)
  })

  it.each([1, 1000])('finds one loss before 5,000 deliveries that are %i ms apart', (apartMs) => {
    const { history, a, b, c } = said()
    for (let number = 2; number <= 5001; number++) {
      history.wait(apartMs)
      history.said(a.life, number)
      for (const { life } of [b, c]) history.told(life, 'a-1', number)
    }
    history.end(history.nowMs)
    expect(history.found).toEqual(['b, c never received what a broadcast at 1000.000 ms'])
  })

  it('excuses whose name an older process has taken back: nobody lists it any more', () => {
    const { history, a } = said()
    for (const name of ['b', 'c']) a.tells('leave', memberOf(name), 'replaced', undefined).tells('join', memberOf(name, 'alive', `${name}-0`))
    history.end(2000)
    expect(history.found).toEqual([])
  })

  it('excuses who does not list the speaker, as an older process has its name', () => {
    const { history, b, c } = said()
    for (const other of [b, c]) other.tells('leave', memberOf('a'), 'replaced', undefined).tells('join', memberOf('a', 'alive', 'a-0'))
    history.end(2000)
    expect(history.found).toEqual([])
  })

  it('excuses who has ended, who was cut off for a minute, and what nobody knows any more', () => {
    const ended = said()
    ended.history.told(ended.b.life, 'a-1', 1)
    ended.c.running = false
    ended.history.end(2000)
    const late = said()
    late.history.faults.noteDatagram('cut', 61_001, 'a', 'b')
    late.history.end(61_001)
    const unknown = said()
    unknown.a.running = false
    unknown.history.end(2000)
    expect([ended, late, unknown].map(({ history }) => history.found)).toEqual([[], [], []])
  })

  it('finds who is told of it twice, or long before it began', () => {
    const { history, b } = said()
    history.told(b.life, 'a-1', 1)
    history.told(b.life, 'a-1', 1)
    history.wait(5001)
    history.told(history.member('d').life, 'a-1', 1)
    expect(history.found).toEqual(['it receives what a broadcast at 1000.000 ms a second time', 'it receives what a broadcast at 1000.000 ms, but started only at 6001.000 ms'])
  })

  it('takes no offence at what comes late while a stranger sends old datagrams again', () => {
    const { history } = said()
    history.wait(5001)
    history.faults.note('stranger', 5500)
    history.told(history.member('d').life, 'a-1', 1)
    expect(history.found).toEqual([])
  })
})

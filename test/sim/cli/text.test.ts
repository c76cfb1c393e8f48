import { describe, expect, it, vi } from 'vitest'
import { columns, counted, duration, grouped, shownWhile, widthOf, wrapped } from '../../../src/cli/text.ts'
import { shortened } from '../../../sim/report/words.ts'

describe('Text for terminals', () => {
  it('breaks at blanks, keeps the indent, and cuts words that fit no line', () => {
    expect(wrapped('  one two  three', 9, 2)).toEqual(['  one two', '    three'])
    expect(wrapped('abcdefgh ij', 4)).toEqual(['abcd', 'efgh', 'ij'])
    expect(wrapped('one two\n\nthree', 5)).toEqual(['one', 'two', '', 'three'])
  })

  it('gives up some of the margin for a word that would be cut', () => {
    expect(wrapped('one long-name two', 10, 4)).toEqual(['one', ' long-name', '    two'])
  })

  it('keeps a number on one line with its unit', () => {
    expect(wrapped('lasts for 10 min in all', 12)).toEqual(['lasts for', '10 min in', 'all'])
  })

  it('ends however narrow it is', () => {
    expect(wrapped(`${' '.repeat(30)}one two three`, 20, 30).join('').replaceAll(' ', '')).toBe('onetwothree')
  })

  it('aligns the first column left and numbers right', () => {
    expect(columns([['fault', 'worlds'], ['loss', '5'], ['cut', '1,000']])).toEqual(['fault  worlds', 'loss        5', 'cut     1,000'])
  })

  it('writes times and numbers as people read them', () => {
    expect([0, 0.25, 606.4, 1500, 90_000, 120_000, 9_000_000].map(duration)).toEqual(['0 ms', '0.25 ms', '606 ms', '1.5 s', '90 s', '2 min', '2.5 h'])
    expect([grouped(1_234_567), grouped(1234.56, 1), counted(1, 'seed'), counted(2000, 'seed')]).toEqual(['1,234,567', '1,234.6', '1 seed', '2,000 seeds'])
  })

  it('writes many names that follow one another as a range', () => {
    expect(shortened('(m0, m1, m2, m3 and m5) hear m7, m8 and m9.')).toBe('(m0 to m3 and m5) hear m7, m8 and m9.')
    expect(shortened('m9, m10, m11 and m12')).toBe('m9 to m12')
  })

  it('is as wide as the terminal, from 40 to 80 columns', () => {
    expect([undefined, 0, 20, 60, 200].map((columns) => widthOf({ columns, write: () => true }))).toEqual([80, 80, 40, 60, 80])
  })
})

describe('The line that shows progress', () => {
  it('is written over on a terminal, never reaches its last column, and is gone at the end', async () => {
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] })
    try {
      const shown: string[] = []
      let finish = (): void => {}
      const work = new Promise<void>((resolve) => (finish = resolve))
      const done = shownWhile({ isTTY: true, columns: 10, write: (text) => shown.push(text) }, () => '0123456789', work)
      vi.advanceTimersByTime(400)
      finish()
      await done
      vi.advanceTimersByTime(400)
      expect(shown).toEqual(['\r\u001b[K012345678', '\r\u001b[K012345678', '\r\u001b[K'])
    } finally {
      vi.useRealTimers()
    }
  })

  it('is a line now and then where lines stay, at least each five minutes, and none for what is soon done', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] })
    try {
      const shown: string[] = []
      let nowS = 0
      let finish = (): void => {}
      const work = new Promise<number>((resolve) => (finish = () => resolve(7)))
      const done = shownWhile({ write: (text) => shown.push(text) }, () => `${nowS}`, work)
      for (; nowS < 1300; nowS++) vi.advanceTimersByTime(1000)
      finish()
      expect(await done).toBe(7)
      expect(vi.getTimerCount()).toBe(0)
      expect(shown).toEqual(['9\n', '29\n', '69\n', '149\n', '309\n', '609\n', '909\n', '1209\n'])
    } finally {
      vi.useRealTimers()
    }
  })
})

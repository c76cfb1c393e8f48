import { describe, expect, it } from 'vitest'
import { cellsOf, cut } from '../../src/cli/cells.ts'
import { type Screen, screenLines, type Watched } from '../../src/cli/screen.ts'
import { columns, wrapped } from '../../src/cli/text.ts'

const NOW = 1_000_000

function member(name: string, parts: Partial<Watched> = {}): Watched {
  return { name, address: `10.0.0.1:${7390 + name.length}`, startedAtMs: NOW - 60_000, roundTripMs: 0.5, returns: 0, isGone: false, ...parts }
}

function screen(members: readonly Watched[], happened = 0): Screen {
  return { members, happened: Array.from({ length: happened }, (_, index) => ({ atMs: NOW, what: 'event', name: `${index}`, details: '' })), sinceMs: NOW - 5000, nowMs: NOW }
}

describe('The live table', () => {
  it('has those in trouble first, with who suspects them and since when, then those that return most often', () => {
    const lines = screenLines(screen([
      member('calm'), member('flapping', { returns: 7 }), member('slow', { trouble: { what: 'suspected by api-1', atMs: NOW - 3000 } }),
      member('dead', { isGone: true, trouble: { what: 'failed', atMs: NOW - 9000 } }),
    ]), 100, 24)
    expect(lines[0]).toBe('3 members, 1 suspected; watched for 5 s. Ctrl-C ends.')
    expect(lines.slice(3, 7).map((line) => line.split(/ {2,}/).slice(0, 3))).toEqual([
      ['slow', 'suspected by api-1, 3 s ago', '0.5 ms'], ['dead', 'failed, 9 s ago', '0.5 ms'], ['flapping', 'alive', '7×'], ['calm', 'alive', '0.5 ms'],
    ])
  })

  it.each([
    [{}, 'leaving'],
    [{ busy: true }, 'leaving, busy'],
    [{ trouble: { what: 'suspected by a', atMs: NOW - 3000 } }, 'leaving, suspected by a, 3 s ago'],
    [{ isGone: true, trouble: { what: 'left', atMs: NOW - 3000 } }, 'left, 3 s ago'],
  ])('shows a leaving member with %j as "%s"', (parts, state) => {
    expect(screenLines(screen([member('old', { leaving: true, ...parts })]), 100, 24)[3].split(/ {2,}/)[1]).toBe(state)
  })

  it('shows a member that the observer reaches only through others', () => {
    expect(screenLines(screen([member('far', { indirect: true })]), 100, 24)[3]).toMatch(/^far +alive, indirect /)
  })

  it('aligns the events below it, whatever their names and addresses', () => {
    const happened = [['join', 'a', '10.0.0.1:1'], ['leave (left)', '東京', '10.0.0.100:7390'], ['suspect', 'worker-1', '10.0.0.2:7390']]
      .map(([what, name, address]) => ({ atMs: NOW, what, name, address, details: 'x' }))
    expect(screenLines({ ...screen([]), happened }, 100, 24).slice(-3).map((line) => line.slice(10))).toEqual([
      'join          a         10.0.0.1:1       x',
      'leave (left)  東京      10.0.0.100:7390  x',
      'suspect       worker-1  10.0.0.2:7390    x',
    ])
  })

  it('shows the age and cause of a removal, also once the member has returned', () => {
    const happened = [{ atMs: NOW - 62_000, what: 'removed', name: 'gone', details: 'no-reply', showsAge: true }]
    const lines = screenLines({ ...screen([member('calm'), member('returned', { removal: { what: 'stalled', atMs: NOW - 41_000 } })]), happened }, 100, 24)
    expect([lines[3], lines.at(-1)]).toEqual([expect.stringMatching(/^returned +alive \(stalled, 41 s ago\)/), expect.stringMatching(/no-reply {2}62 s ago$/)])
  })

  it.each([[80, 24], [40, 10], [200, 60]])('fits a terminal of %i columns and %i lines, whatever happens, and says how many it leaves out', (width, height) => {
    const long = { what: `suspected by ${'x'.repeat(90)}`, atMs: NOW }
    for (const members of [[], [member('a', { trouble: long })], Array.from({ length: 300 }, (_, index) => member(`m${index}`))]) {
      const lines = screenLines(screen(members, 100), width, height)
      expect(lines.length).toBeLessThanOrEqual(height)
      expect(Math.max(...lines.map((line) => line.length))).toBeLessThanOrEqual(width)
      expect(lines.at(-1)).toContain('event  99')
      expect(lines.some((line) => /^and \d+ others$/.test(line))).toBe(members.length === 300)
    }
  })

  it('shows no character that could steer the terminal', () => {
    expect(screenLines(screen([member('a\u001b[2J')]), 80, 24).join('')).not.toContain('\u001b')
  })
})

it('One long name leaves room for the details of all events', () => {
  const happened = ['api-3', 'x'.repeat(63)].map((name) => ({ atMs: NOW, what: 'leave (failed)', name, details: 'killed or firewalled' }))
  const lines = screenLines({ ...screen([]), happened }, 80, 24)
  expect(lines.filter((line) => line.endsWith('killed or firewalled'))).toHaveLength(2)
})

describe('Wide characters', () => {
  it.each([['東京-1', 6], ['서울', 4], ['ＡｱA', 4], ['e\u0301×…', 3], ['🚀', 2], ['👩‍👩‍👧', 2], ['🇯🇵', 2], ['❤️', 2]])('%s fill %i cells', (text, cells) => {
    expect(cellsOf(text)).toBe(cells)
  })

  it('are aligned, cut and wrapped by cells, and never split', () => {
    expect(columns([['東京', '🚀'], ['abcde', 'abc']])).toEqual(['東京    🚀', 'abcde  abc'])
    expect([cut('🚀🚀🚀', 6), cut('🚀🚀🚀', 4), cut('a🚀🚀', 4)]).toEqual(['🚀🚀🚀', '🚀…', 'a🚀…'])
    expect(wrapped('東京都港区', 5)).toEqual(['東京', '都港', '区'])
    const lines = screenLines(screen([member('東'.repeat(30))]), 40, 24)
    expect(lines[3]).toMatch(/^東{11}… +alive/)
    expect(Math.max(...lines.map(cellsOf))).toBeLessThanOrEqual(40)
  })
})

import { describe, expect, it } from 'vitest'
import { measureAgreement } from './agreement.ts'
import { wishOf } from './arguments.ts'
import { measureDatagrams } from './datagrams.ts'
import { deathsCases, measureDeaths } from './deaths.ts'
import { median } from './figures.ts'
import type { Meter } from './meter.ts'
import { measureBroadcasts } from './messages.ts'
import { machineMeter } from './meter.ts'
import { measurePhases, type Progress } from './phases.ts'
import { measureSockets } from './sockets.ts'
import { agreementLine, broadcastsLine, datagramTable, deathsLine, phasesLine, progressLine, socketsLine } from './text.ts'

/** Each look at it takes a second, and finds a MiB more. */
function fakeMeter(): Meter {
  let looks = 0
  const look = (): number => ++looks
  return { cpuSeconds: look, wallSeconds: look, heldBytes: () => look() * 2 ** 20, residentBytes: () => look() * 2 ** 20 }
}

describe('The median', () => {
  it('is the middle, or between the two in the middle', () => {
    expect([median([3, 1, 2]), median([4, 1, 3, 2]), median([7])]).toEqual([2, 2.5, 7])
  })
})

describe('Real members', () => {
  it('are measured beside as many bare sockets', async () => {
    const row = await measureSockets({ members: 3, settleMs: 0, restMs: 100 }, machineMeter())
    expect([row.startSeconds > 0, row.memberMicros > 0, row.bareMicros > 0]).toEqual([true, true, true])
    expect(socketsLine({ members: 256, startSeconds: 12.34, memberMicros: 234.5, bareMicros: 99.4 })).toBe('| 256 | 12 | 235 | 99 |')
  })
})

describe('What a datagram costs', () => {
  it('is measured for each kind, by a member that takes them all', () => {
    let micros = 0
    const rows = measureDatagrams({ members: 100, each: 3 }, () => ++micros)
    expect(rows.length).toBeGreaterThan(10)
    expect(new Set(rows.map(({ medianMicros, mostMicros }) => `${medianMicros} ${mostMicros}`))).toEqual(new Set(['1 1']))
    expect(datagramTable(rows).split('\n')).toHaveLength(rows.length + 1)
  })
})

describe('The time until all know of a death', () => {
  it('is measured for each way to die, one member after the other', async () => {
    const row = await measureDeaths({ members: 5, death: 'ended', deaths: 4, seed: 1, talking: false })
    expect(row.medianMs).toBeGreaterThan(0)
    expect(row.worstMs).toBeLessThan(100)
    expect(deathsLine({ ...row, medianMs: 1234.5, mostMs: 2000, worstMs: 3000 })).toBe('| 5 | ended | 1,235 | 2,000 | 3,000 | 2,900 | 0 |')
    expect(deathsCases(true).map(({ members, talking }) => [members, talking]).slice(0, 3)).toEqual([[64, false], [64, true], [8, false]])
  })
})

describe('A simulated cluster', () => {
  it('starts, rests, is in halves for a minute, and ends when all see all again', async () => {
    const steps: Progress[] = []
    const row = await measurePhases({ members: 10, mostResidentBytes: Infinity }, fakeMeter(), (progress) => steps.push(progress))
    const lasted = (phase: string): number => steps.filter((step) => step.phase === phase).length * 500
    expect([...new Set(steps.map(({ phase }) => phase))]).toEqual(['start', 'rest', 'halves', 'healed'])
    expect([lasted('rest'), lasted('halves')]).toEqual([60_000, 60_000])
    expect(steps.at(-1)?.virtualMs).toBeGreaterThan(120_000)
    // Each step takes three looks, and the one after it.
    expect(row.cpuSeconds.rest).toBe(3 * 120 + 1)
    expect(phasesLine({ ...row, members: 1000, cpuSeconds: { start: 56.78, rest: 2.34, halves: 100, healed: 9 }, bytesPerPair: 312.4 })).toBe('| 1,000 | 57 | 2.3 | 100 | 9.0 | 312 |')
    expect(progressLine({ phase: 'healed', virtualMs: 71_500, cpuSeconds: 1234.5, wallSeconds: 1300, residentBytes: 17.25 * 2 ** 30 }))
      .toBe('healed at 71.5 virtual s: 1,235 s of CPU time, 1,300 s, at most 17.3 GiB')
  })

  it('is given up where it needs more memory than it may have', async () => {
    const greedy: Meter = { ...fakeMeter(), residentBytes: () => 21 * 2 ** 30 }
    await expect(measurePhases({ members: 4, mostResidentBytes: 20 * 2 ** 30 }, greedy, () => {})).rejects.toThrow('4 members need more than 20 GiB')
  })
})

describe('The time until all agree', () => {
  it('is measured for each change, and is seconds where members must be suspected first', async () => {
    const row = await measureAgreement({ members: 7, loss: 0.05, seeds: 2 })
    const { start, update, vanished, halves, healed } = row.medianMs
    expect(Math.min(start, update, healed)).toBeGreaterThan(0)
    expect(Math.min(vanished, halves)).toBeGreaterThan(2000)
    expect(agreementLine({ ...row, medianMs: { start: 1, update: 2, vanished: 3, halves: 4000.4, healed: 5 } })).toBe('| 5 % | 1 | 2 | 3 | 4,000 | 5 | 0 |')
  })
})

describe('What is said to all', () => {
  it('is heard by all, once, and soon', async () => {
    const row = await measureBroadcasts({ members: 5, loss: 0.1, broadcasts: 5 })
    expect([row.missed, row.repeated]).toEqual([0, 0])
    expect(row.medianMs).toBeLessThan(10)
    expect(broadcastsLine({ ...row, medianMs: 1.23, mostMs: 9.99, worstMs: 1302.3, packets: 5.67 })).toBe('| 5 | 10 % | 0 | 0 | 1.2 | 10.0 | 1,302 | 5.7 |')
  })
})

describe('The words of the bench', () => {
  it('choose one measurement instead of the overview', () => {
    expect(wishOf([])).toEqual({ kind: 'overview' })
    expect(wishOf(['--members', '50,200'])).toEqual({ kind: 'phases', sizes: [50, 200] })
    expect(wishOf(['--datagrams', '5000'])).toEqual({ kind: 'datagrams', members: 5000 })
    expect(wishOf(['--agreement', '150'])).toEqual({ kind: 'agreement', members: 150 })
    expect(wishOf(['--deaths', '50'])).toEqual({ kind: 'deaths', deaths: 50, talking: false })
    expect(wishOf(['--deaths', '50', '--talking'])).toEqual({ kind: 'deaths', deaths: 50, talking: true })
    expect(wishOf(['--broadcasts', '100'])).toEqual({ kind: 'broadcasts', broadcasts: 100 })
    expect(wishOf(['--large', '5000'])).toEqual({ kind: 'large', members: 5000, mostResidentBytes: 20 * 2 ** 30 })
    expect(wishOf(['--large', '10000', '--gib', '23'])).toEqual({ kind: 'large', members: 10_000, mostResidentBytes: 23 * 2 ** 30 })
  })

  it('are refused where they are none', () => {
    for (const words of [['--members', '1'], ['--members', '50,x'], ['--large', '0.5'], ['--large', '50', '--gib', 'x'], ['--huge'], ['more']]) expect(wishOf(words).kind).toBe('wrong')
  })
})

import { expect, it } from 'vitest'
import { podName } from '../../../ordinary.ts'
import { linesOf, warningIn } from './report.ts'

it('Warnings of both systems are read without their numbers', () => {
  expect(warningIn('[WARN] SLOW m12 took 1.5 s')).toBe('SLOW m# took # s')
  expect(warningIn(`[WARN] SLOW ${podName(12)} took 1.5 s`)).toBe('SLOW pod took # s')
  expect(warningIn('2026/01/01 00:00:00 [ERR] memberlist: dial 10.9.0.3:7946')).toBe('memberlist: dial #')
  expect(warningIn('2026/01/01 00:00:00 [INFO] serf: EventMemberJoin: m1')).toBeUndefined()
})

it('A row marks what was given up, and the most frequent warning comes first', () => {
  const times = { rightMs: 1234, quietMs: null, durationMs: 64_000 }
  const costs = { cpuMs: 70.4, packets: 99.6, bytes: 8100, rate: 24, harnessCpuMs: 320 }
  const lines = linesOf({ phase: 'heal', ...times, ...costs, falseLeaves: 3, warnings: { rare: 1, common: 5 } })
  expect(lines.map((line) => line.replaceAll(/ +/g, ' '))).toEqual([
    'heal 1.2 >64.0 3 70 100 8 24.0 0.5%',
    ' 5 x common',
    ' 1 x rare',
  ])
})

import { expect, it } from 'vitest'
import { queryExcerpt } from '../../../sim/kernel/query-excerpt.ts'
import { QueryLog } from '../../../sim/kernel/query-log.ts'

/** The harmful write is far from both the fault and the end. */
function excerptOf(count) {
  const log = new QueryLog({ nowMs: 0 })
  log.markFault('partition m0')
  for (let index = 0; index < count; index++) log.add('m0', 'redis', `SET page ${index === 15 ? 'stale' : 'new'}`)('OK')
  return queryExcerpt(log, 'the last edit is lost')
}

it('A failure shows all of up to 30 commands', () => {
  const [heading, fault, ...commands] = excerptOf(30)
  expect([heading, fault.trim()]).toEqual(['The commands and queries:', '0.000 ms  -- partition m0'])
  expect([commands.length, commands[15]]).toEqual([30, expect.stringContaining('SET page stale')])
})

it('A failure selects from more', () => {
  expect(excerptOf(31).join('\n')).toMatch(/around the last faults[^]*omitted before/)
})

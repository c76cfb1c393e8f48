import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { read, ROOT } from '../../repository.ts'

const RECORDED = 'test/programs/cost/recorded.json'
const ALLOWED_RISE = 1.03

it('A start, an idle second and a split run at most 3 % more functions than recorded', () => {
  const output = execFileSync(process.execPath, [join(ROOT, 'dist/test/programs/cost/main.js')], { encoding: 'utf8' })
  if (process.env['UPDATE_TABLES'] === '1') writeFileSync(join(ROOT, RECORDED), output)
  const [counts, recorded] = [JSON.parse(output), JSON.parse(read(RECORDED))]
  expect(Object.keys(counts)).toEqual(['start', 'idleSecond', 'splitDatagram'])
  for (const [situation, count] of Object.entries(counts)) {
    expect(count, `${situation} was not counted`).toBeGreaterThan(recorded[situation] / 2)
    expect(count, `${situation}: if the rise is worth it, run npm run record`).toBeLessThanOrEqual(
      ALLOWED_RISE * recorded[situation],
    )
  }
})

import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { CHANGES, LOSSES, measureAgreement } from './agreement.ts'

const page = readFileSync(new URL('../../../src/docs/internals/benchmarks.md', import.meta.url), 'utf8')

test.each(LOSSES)('the convergence table has the simulated times for a loss of %d', async (loss) => {
  const { medianMs, removedAlive } = await measureAgreement({ members: 24, loss, seeds: 9 })
  const label = `| ${100 * loss}% |`
  const times = CHANGES.map((change) => Math.round(medianMs[change]).toLocaleString('en-US'))

  expect(page.split(/\r?\n/).find((line) => line.startsWith(label))).toBe(`${label} ${times.join(' | ')} |`)
  expect(removedAlive).toBe(0)
})

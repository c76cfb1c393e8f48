import '../../../sim/node/index.ts'
import fs from 'node:fs'
import { expect, it, onTestFinished, vi } from 'vitest'
import { checkProperty } from '../../../sim/index.ts'

const writes = () => fs.writeFileSync('/data/log', 'entry')

async function check(options) {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  onTestFinished(() => warn.mockRestore())
  const coverage = await checkProperty({ members: 2, runs: 2, lengthAtMostMs: 3000, service() {}, ...options })
  return { coverage, warnings: warn.mock.calls.map(([text]) => text) }
}

it('A pass names the kinds that it did not try, and a partition is no one-way cut', async () => {
  const { coverage, warnings } = await check({ faults: ['partition'] })
  expect(coverage.untried).toEqual(expect.arrayContaining(['cut', 'vanish', 'clock-offset', 'loss']))
  expect(coverage.untried).not.toContain('partition')
  expect(String(coverage)).toMatch(/^Not tried: .*vanish.*faults: 'thorough'/m)
  expect(warnings).toEqual([])
})

it('A service that writes to its disk and never loses power gets one warning', async () => {
  const { warnings } = await check({ service: writes, faults: ['crash'] })
  expect(warnings).toEqual([expect.stringContaining('never lost power')])
})

it.each([
  ['a power loss', { faults: ['vanish'] }],
  ['a replay', { replay: { seed: 1, members: 2, steps: [] } }],
])('It gets none after %s', async (_, options) => {
  const { coverage, warnings } = await check({ service: writes, ...options })
  expect(warnings).toEqual([])
  expect(coverage.untried).not.toContain('vanish')
})

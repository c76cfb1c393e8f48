import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { LIMIT_MS, run } from '../package/packed.ts'
import { ROOT } from '../repository.ts'

const LINES = [
  ["import * as fc from 'fast-check'"],
  ['const property = fc.property(fc.nat(), () => false)'],
  ['const check = () => fc.assert(property)'],
  ['await fc.assert(property)'],
  ['await fc.sample(fc.nat(), { numRuns: 1500 })'],
  ['fc.assert(property)', 'await-assert', 'no-floating-promises'],
  ['void fc.assert(property)', 'await-assert'],
  ['check()', 'no-floating-promises'],
  ['await fc.sample(fc.nat(), 1500)', 'sample-options'],
]

it('The linter fails for a property that is not awaited', { timeout: LIMIT_MS }, async () => {
  // Only below the repository does the file get the types of fast-check.
  const folder = mkdtempSync(join(ROOT, 'test/ci/planted-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, 'property.ts'), LINES.map(([code]) => code).join('\n'))
  const { code, out } = await run(ROOT, '.ci/lint', '--format', 'unix', join(folder, 'property.ts'))
  const found = [...out.matchAll(/:(\d+):\d+: .*\((.*)\)\]$/gm)].map(([, line, rule]) => `${line} ${rule}`)
  const expected = LINES.flatMap(([, ...rules], index) => rules.map((rule) => `${index + 1} ${rule}`))
  expect([code, found.toSorted()]).toEqual([1, expected])
})

/** The store's three bugs, through the built package. `campaigns/store` tries ten starting seeds for each. */
import { execFile } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, expect, it } from 'vitest'
import { built } from '../sim/cli/support.ts'

const folder = mkdtempSync(join(tmpdir(), 'rollcall-store-'))
afterAll(() => rmSync(folder, { recursive: true }))

async function checked(bugs, options) {
  const script = `
    import { storeProperty } from '${built('examples/store/property.js').href}'
    import { checkProperty } from '${built('sim/index.js').href}'
    const ends = []
    const property = storeProperty('${bugs}')
    const end = (sim) => void ends.push(sim.now - sim.history.quietMs)
    const options = { ...property, finally: { end, ...property.finally }, reportDirectory: '.', ...${JSON.stringify(options)} }
    const result = await checkProperty(options).catch(({ message, counterexample }) => ({ message, ...counterexample }))
    console.log(JSON.stringify({ ...result, ends }))`
  const { stdout } = await promisify(execFile)(process.execPath, ['--input-type=module', '-e', script], { cwd: folder })
  return JSON.parse(stdout)
}

it.concurrent.each([
  ['fencing', 'no invoice number is used twice', /loses lease "billing"|gains lease "billing"[^]*gains lease/],
  ['presence', 'a user has one session', /sets presence key "ada", which m\d.* ha(?:s|ve) too/],
  ['gap', 'no host serves an old price', /gap in topic "prices".*no "gap" handler/],
])('finds the bug "%s" and shows its cause', async (bug, checker, cause) => {
  const { failure, message, reportFile } = await checked(bug, { shrinkRuns: 0 })
  expect(failure.checker).toBe(checker)
  expect(message).toMatch(cause)
  expect(readFileSync(reportFile, 'utf8')).toContain('FAILED')
})

it.concurrent('passes without them, and does not idle for a minute', async () => {
  const { runs, calls, ends } = await checked('', { runs: 5 })
  expect(runs).toBe(5)
  expect(calls.succeeded).toBeGreaterThan(100)
  expect(Math.min(...ends)).toBeLessThan(15_000)
})

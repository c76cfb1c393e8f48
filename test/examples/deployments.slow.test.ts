/** The tests of the page on deployments, under Node's own runner. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { IS_FULL } from '../full.ts'
import { read, ROOT } from '../repository.ts'

/** Runs the example with further options, which shorten its searches. */
function runExample(file, options, env = {}) {
  const reportDirectory = mkdtempSync(join(tmpdir(), 'rollcall-deployments-'))
  onTestFinished(() => rmSync(reportDirectory, { recursive: true, force: true }))
  const input = read(`examples/guide/${file}`).replaceAll(
    'checkProperty({',
    () => `checkProperty({ ...${JSON.stringify({ ...options, reportDirectory })},`,
  )
  return spawnSync(process.execPath, ['--test-reporter=tap', '--input-type=module'], {
    cwd: join(ROOT, 'examples/guide'),
    env: { ...process.env, BUG: '', ...env },
    input,
    encoding: 'utf8',
    timeout: 600_000,
  })
}

it('the invariant with a deadline holds, without a warning', () => {
  const { status, stderr } = runExample('deadline.mjs', { runs: 2 })
  expect(status, stderr).toBe(0)
  expect(stderr).not.toContain('Warning')
})

it('passes with the correct store', () => {
  const { status, stdout } = runExample('sharded-store-test.mjs', { runs: 4 })
  expect(stdout).toContain('# pass 2')
  expect(status).toBe(0)
})

it('finds the key that a member leaves with', () => {
  const { status, stdout } = runExample('sharded-store-test.mjs', { runs: 4, shrinkRuns: 0 }, { BUG: '1' })
  expect(stdout).toMatch(/every acknowledged key is stored: "key-\d+" is lost/)
  expect(stdout).toContain('is told to stop, with a grace period of 30 s')
  expect(status).toBe(1)
})

it.runIf(IS_FULL)('rolls a release back, unless the old version cannot read its file', () => {
  const options = { shrinkRuns: 0 }
  expect(runExample('rollback-test.mjs', options).stdout).toContain('# pass 1')
  expect(runExample('rollback-test.mjs', options, { BUG: '1' }).stdout).toContain('could not start: cannot read')
})

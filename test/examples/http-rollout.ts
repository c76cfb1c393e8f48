import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { read, ROOT } from '../repository.ts'

export const ROLLOUT_TEST = read('examples/guide/shutdown-test.mjs')

/** Runs the manual's deployment test on the source of a service, in a new folder of `project`. Other options go to the search. */
export function runRolloutTest(service, { project = join(ROOT, 'dist'), test = ROLLOUT_TEST, ...options } = {}) {
  const cwd = mkdtempSync(join(project, 'http-rollout-'))
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }))
  writeFileSync(join(cwd, 'shutdown.mjs'), service)
  writeFileSync(join(cwd, 'balancer.mjs'), read('examples/guide/balancer.mjs'))
  const search = JSON.stringify({ shrinkRuns: 0, reportDirectory: 'reports', ...options })
  const input = test.replace('faults:', `...${search}, faults:`)
  return spawnSync(process.execPath, ['--input-type=module'], { cwd, input, encoding: 'utf8', timeout: 600_000 })
}

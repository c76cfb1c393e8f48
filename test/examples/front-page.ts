import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { read, ROOT } from '../repository.ts'

export const FRONT_PAGE_TEST = read('examples/guide/shutdown-test.mjs')

/** Runs the README's deployment test on the source of a service, in a new folder of `project`. Other options go to the search. */
export function runFrontPageTest(service, { project = join(ROOT, 'dist'), test = FRONT_PAGE_TEST, ...options } = {}) {
  const cwd = mkdtempSync(join(project, 'front-page-'))
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }))
  writeFileSync(join(cwd, 'shutdown.mjs'), service)
  writeFileSync(join(cwd, 'balancer.mjs'), read('examples/guide/balancer.mjs'))
  const search = JSON.stringify({ shrinkRuns: 0, reportDirectory: 'reports', ...options })
  const input = test.replace('faults:', `...${search}, faults:`)
  return spawnSync(process.execPath, ['--input-type=module'], { cwd, input, encoding: 'utf8', timeout: 55_000 })
}

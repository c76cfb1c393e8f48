import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { onTestFinished } from 'vitest'
import { read, ROOT } from '../repository.ts'

export const HELLO = read('examples/guide/hello.mjs')
const HELLO_PROPERTY = read('examples/guide/hello.sim.mjs')
export const HELLO_TEST = read('examples/guide/hello-test.mjs')

/** Runs the files of the first simulation guide in a new folder, which also gets the reports. */
export function runHelloTest({ service = HELLO, test = HELLO_TEST } = {}) {
  const folder = mkdtempSync(join(ROOT, 'dist/hello-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  writeFileSync(join(folder, 'hello.mjs'), service)
  writeFileSync(join(folder, 'hello.sim.mjs'), HELLO_PROPERTY)
  writeFileSync(join(folder, 'hello.test.mjs'), test)
  const { status, stdout } = spawnSync(process.execPath, ['--test-reporter=spec', 'hello.test.mjs'], {
    cwd: folder,
    env: { ...process.env, TMPDIR: folder, FORCE_COLOR: '0' },
    encoding: 'utf8',
    timeout: 600_000,
  })
  return { folder, status, stdout }
}

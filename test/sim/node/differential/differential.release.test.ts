import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { ROOT } from '../../../repository.ts'

it('small programs observe the same on a simulated host as on real Node', { timeout: 180_000 }, () => {
  const main = join(ROOT, 'dist/test/sim/node/differential/main.js')
  const { status, stdout, stderr } = spawnSync(process.execPath, [main], { encoding: 'utf8', timeout: 170_000 })
  expect(stdout + stderr).toMatch(/: (\d+) of \1 programs agree/)
  expect(status).toBe(0)
})

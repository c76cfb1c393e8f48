/** The tests that the tutorial and "A service with workers" print. package/tutorial.release.test.ts runs them as TypeScript. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { IS_FULL } from '../full.ts'
import { read, ROOT } from '../repository.ts'

/** Runs a built test beside copies of its neighbours, whose URLs name the built files. */
function runTest(example, test) {
  const cwd = mkdtempSync(join(ROOT, 'dist', `${example}-`))
  onTestFinished(() => rmSync(cwd, { recursive: true, force: true }))
  const search = JSON.stringify({ runs: IS_FULL ? 20 : 1, workers: 1, reportDirectory: 'reports' })
  for (const name of readdirSync(join(ROOT, 'dist/examples', example)).filter((file) => file.endsWith('.js'))) {
    const source = read(`dist/examples/${example}/${name}`).replaceAll('.ts"', '.js"')
    writeFileSync(join(cwd, name), source.replace('import.meta.url), { signal }', `import.meta.url), ${search}`))
  }
  return spawnSync(process.execPath, ['--test-reporter=tap', test], { cwd, encoding: 'utf8', timeout: 600_000 }).stdout
}

it.each([
  ['tutorial', 'pool-test.js', 1],
  ['roles', 'shop-test.js', 1],
  ['roles', 'faults-test.js', 2],
])('examples/%s/%s passes', (example, test, count) => {
  expect(runTest(example, test)).toContain(`# pass ${count}\n# fail 0\n`)
})

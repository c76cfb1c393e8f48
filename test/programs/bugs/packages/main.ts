/**
 * Scores the search of `checkProperty` on programs that use npm packages, which it installs in a temporary folder:
 * `node dist/test/programs/bugs/packages/main.js [--faults thorough] [--seeds 1,101] [PACKAGE...]`.
 * It fails if a search misses the expected failure or finds another.
 */
import '../../../../sim/node/index.ts'
import { execFileSync } from 'node:child_process'
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { checkProperty } from '../../../../sim/index.ts'
import { DEPENDENCIES, subjectsIn } from './subjects.ts'

/** The build does not copy them. */
const PROGRAMS = new URL('../../../../../test/programs/bugs/packages/programs', import.meta.url)

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { faults: { type: 'string', default: 'harsh' }, seeds: { type: 'string', default: '1001,2001' } },
})

function install(folder: string): void {
  cpSync(PROGRAMS, folder, { recursive: true })
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ private: true, dependencies: DEPENDENCIES }))
  const flags = ['--silent', '--no-audit', '--no-fund', '--ignore-scripts', '--prefer-offline', '--legacy-peer-deps']
  execFileSync('npm', ['install', ...flags], { cwd: folder })
}

/** Undefined if the search passes. */
async function failureOf(options): Promise<string | undefined> {
  try {
    await checkProperty({ ...options, faults: values.faults, shrinkRuns: 0 })
    return undefined
  } catch (error) {
    if (error.code !== 'PROPERTY_FAILED') throw error
    return `run ${error.coverage.runs}: ${error.counterexample.failure.message.split('\n')[0]}`
  }
}

const folder = mkdtempSync(join(tmpdir(), 'rollcall-packages-'))
try {
  install(folder)
  for (const { name, options, fails } of subjectsIn(folder)) {
    if (positionals.length > 0 && !positionals.some((wanted) => name.startsWith(wanted))) continue
    for (const seed of values.seeds.split(',').map(Number)) {
      const failure = await failureOf({ ...options, seed, reportDirectory: folder })
      const isExpected = fails === undefined ? failure === undefined : fails.test(failure ?? '')
      console.log(`${isExpected ? '' : 'UNEXPECTED: '}${name}, seed ${seed}, ${failure ?? 'passes'}`)
      if (!isExpected) process.exitCode = 1
    }
  }
} finally {
  rmSync(folder, { recursive: true, force: true })
}

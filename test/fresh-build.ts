/** Keeps a test of the build from passing on a stale one. Tests of the sources are not affected. */
import { existsSync, statSync } from 'node:fs'
import { join, posix } from 'node:path'
import { read, repositoryFiles, ROOT } from './repository.ts'

const COMMENT = /^\s*(?:\/\/|\/?\*).*/gm
const RELATIVE_IMPORT = /^(?:import|export) (?!type )[^'=()]*'(\.[^']+)'/gm
/** A path into `dist`, or an import of the package by its name. */
const USES_BUILD = /['`/}]dist[/']|^import (?!type )[^'=()]*'rollcall[/']/m

const PRODUCT = /^(?:(?:src|sim|examples)\/.*\.ts|\.ci\/.*\.mjs|tsconfig\.json)$/
const TEST_PROGRAM = /^test\/.*(?<!\.test|\.config)\.ts$/

/** The values of `testPrograms` that have passed. Some helpers assert for each member that they start. */
const passed = new Set<boolean>()

const modifiedMs = (path: string): number => statSync(join(ROOT, path), { throwIfNoEntry: false })?.mtimeMs ?? 0

/** Throws if the build is missing, or older than the product. With `testPrograms`, the helpers in `test` count too. */
export function assertFreshBuild({ testPrograms = false } = {}): void {
  if (passed.has(testPrograms)) return
  // The build writes the first file before it reads anything, and the second one in its last step.
  const beganMs = modifiedMs('dist/began')
  if (beganMs === 0 || modifiedMs('dist/test/rollcall/package.json') === 0) refuse('it is missing or incomplete')
  const inputs = repositoryFiles().filter((path) => PRODUCT.test(path) || (testPrograms && TEST_PROGRAM.test(path)))
  const changed = inputs.find((path) => modifiedMs(path) > beganMs)
  if (changed !== undefined) refuse(`${changed} has changed since`)
  passed.add(testPrograms)
}

function refuse(reason: string): never {
  throw new Error(`This test uses the build in dist/, but ${reason}. Run: npm run build`)
}

/**
 * Asserts a fresh build if the test, or a helper or example that it imports, uses one. A helper that needs the build
 * in only some of its functions calls `assertFreshBuild()` in those, and is skipped here.
 */
export function checkBuildFor(test: string): void {
  const paths = new Set([test])
  const uses: string[] = []
  for (const path of paths) {
    const code = read(path).replaceAll(COMMENT, '')
    if (USES_BUILD.test(code) && !code.includes('assertFreshBuild(')) uses.push(code)
    for (const [, specifier] of code.matchAll(RELATIVE_IMPORT)) {
      const imported = posix.join(posix.dirname(path), specifier)
      if (/^(?:test|examples)\//.test(imported) && existsSync(join(ROOT, imported))) paths.add(imported)
    }
  }
  if (uses.length > 0) assertFreshBuild({ testPrograms: uses.some((code) => /(?:dist\/|')test\/.*\.js/.test(code)) })
}

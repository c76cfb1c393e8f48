// Deletes the built declaration files that no entry in `exports` reaches. Users cannot import them.
import { execFileSync } from 'node:child_process'
import { readdirSync, readFileSync, realpathSync, rmSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'

const TSC = join(dirname(createRequire(import.meta.url).resolve('typescript/package.json')), 'bin/tsc')

const { exports } = JSON.parse(readFileSync('package.json', 'utf8'))
const reached = reachedFrom(Object.values(exports).flatMap(({ types }) => types ?? []))

for (const name of readdirSync('dist', { recursive: true, encoding: 'utf8' })) {
  const path = join('dist', name)
  if (path.endsWith('.d.ts') && !reached.has(realpathSync.native(path))) rmSync(path)
}

/**
 * Asks the compiler, which also follows import types and module augmentations.
 * @param {string[]} entries
 */
function reachedFrom(entries) {
  const flags = ['--ignoreConfig', '--listFilesOnly', '--noLib', '--module', 'nodenext']
  const listed = execFileSync(process.execPath, [TSC, ...flags, ...entries], { encoding: 'utf8' })
  const paths = listed.trim().split(/\r?\n/)
  return new Set(paths.map((path) => realpathSync.native(path)))
}

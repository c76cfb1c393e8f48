// The compiler's declarations. `npm run typecheck` checks the types, so this does not.
import { execFile } from 'node:child_process'
import { globSync, readFileSync, realpathSync, rmSync } from 'node:fs'
import { createRequire } from 'node:module'
import { dirname, join } from 'node:path'
import { promisify } from 'node:util'

const TSC = join(dirname(createRequire(import.meta.url).resolve('typescript/package.json')), 'bin/tsc')

/** Keeps only those that an entry in `exports` reaches, since users cannot import the others. */
export async function writeDeclarations() {
  await tsc('--emitDeclarationOnly', '--noCheck')
  const { exports } = JSON.parse(readFileSync('package.json', 'utf8'))
  const entries = Object.values(exports).flatMap(({ types }) => types ?? [])
  // The compiler also follows import types and module augmentations.
  const listed = await tsc('--ignoreConfig', '--listFilesOnly', '--noLib', '--module', 'nodenext', ...entries)
  const reached = new Set(listed.split(/\r?\n/).map((path) => realpathSync.native(path)))
  for (const path of globSync('dist/**/*.d.ts')) if (!reached.has(realpathSync.native(path))) rmSync(path)
}

/** @param {string[]} words */
async function tsc(...words) {
  const { stdout } = await promisify(execFile)(process.execPath, [TSC, ...words])
  return stdout.trim()
}

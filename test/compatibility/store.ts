/** Where results are kept that are slow to make, and the keys under which they stay valid. */
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { resolve } from 'node:path'
import { read, ROOT } from '../repository.ts'

/** A folder in git's own directory. All worktrees share it, and neither `npm ci` nor any other tool looks there. */
export function storeFolder(name: 'releases' | 'comparison'): string {
  return resolve(ROOT, outputSync(ROOT, 'git', 'rev-parse', '--git-common-dir').trim(), 'rollcall', name)
}

/** The lock file's packages, which include the compiler and the bundler. This package's own version is left out. */
export function lockedDependencies(): unknown {
  const { '': _, ...packages } = JSON.parse(read('package-lock.json')).packages
  return packages
}

export function digest(value: unknown): string {
  return createHash('sha256').update(JSON.stringify(value)).digest('hex').slice(0, 24)
}

/** Runs a program that must succeed, and returns its standard output. */
export function outputSync(folder: string, command: string, ...args: string[]): string {
  return execFileSync(command, args, { cwd: folder, encoding: 'utf8', stdio: 'pipe' })
}

/** Tells the developer's files from those that the test has made. A file is given by a path, a `file:` URL or a descriptor. */
import fs from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, resolve, sep } from 'node:path'
import { quietly } from '../main-process.ts'
import { runHandler } from '../owner.ts'

/** Of the process, so that a search's workers agree. */
export const TEST_STARTED_MS: number = Date.now() - 1000 * process.uptime()

const STANDARD_OUTPUTS = [1, 2]

/** Undefined if there is no such file. */
function statsOf(file: unknown): fs.Stats | undefined {
  return runHandler(() =>
    quietly(() => (typeof file === 'number' ? fs.fstatSync(file) : fs.statSync(file as fs.PathLike))),
  )
}

export function exists(file: unknown): boolean {
  return statsOf(file) !== undefined
}

/** Whether writing to it only prints or discards, even if the test's output is redirected to a file. */
export function isOutput(file: unknown): boolean {
  if (STANDARD_OUTPUTS.includes(file as number)) return true
  const stats = statsOf(file)
  if (stats === undefined) return false
  const isSame = (other: fs.Stats | undefined): boolean => other?.dev === stats.dev && other.ino === stats.ino
  return stats.isCharacterDevice() || STANDARD_OUTPUTS.map(statsOf).some(isSame)
}

/** Whether it exists, and is older than this process. */
export function isOld(file: unknown): boolean {
  const stats = statsOf(file)
  // Some file systems do not record when a file was created.
  return stats !== undefined && (stats.birthtimeMs || stats.ctimeMs) < TEST_STARTED_MS
}

/** Whether writing to this absolute path changes an old file, or leaves a new one in an old folder that is not temporary. */
export function isKept(path: string): boolean {
  if (exists(path)) return isOld(path)
  const folder = dirname(path)
  return folder !== path && !isTemporary(folder) && isKept(folder)
}

function isTemporary(folder: string): boolean {
  const roots = runHandler(() => [resolve(tmpdir()), quietly(() => fs.realpathSync(tmpdir()))])
  return roots.some((root) => root !== undefined && `${folder}${sep}`.startsWith(`${root}${sep}`))
}

/** Native code keeps the real working directory. */
export function realPath(path: string): string {
  return runHandler(() => resolve(path))
}

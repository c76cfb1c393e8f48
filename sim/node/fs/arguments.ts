/** Recognises the paths and descriptors that Node rejects before it makes any system call. */
import fs from 'node:fs'
import { runHandler } from '../../service/owner.ts'
import { type FileCall, OPENED } from './files.ts'

const ONLY_DESCRIPTOR: ReadonlySet<FileCall> = new Set(OPENED)
const PATH_OR_DESCRIPTOR: ReadonlySet<FileCall> = new Set(['appendFile', 'readFile', 'truncate', 'writeFile'])
const TWO_PATHS: ReadonlySet<FileCall> = new Set(['copyFile', 'rename'])

/** If so, the real function can be called for its error: it changes no file. */
export function hasInvalidTarget(name: FileCall, [first, second]: readonly unknown[]): boolean {
  if (ONLY_DESCRIPTOR.has(name)) return !isDescriptor(first)
  if (PATH_OR_DESCRIPTOR.has(name) && isDescriptor(first)) return false
  // It converts any other value to a string.
  if (name === 'realpath' && !(first instanceof URL)) return !isPath(String(first))
  return !isPath(first) || (TWO_PATHS.has(name) && !isPath(second))
}

function isDescriptor(value: unknown): boolean {
  return typeof value === 'number' && value >= 0 && value === (value | 0)
}

/** Which objects count as paths depends on the platform and on Node's version, so Node decides. */
function isPath(value: unknown): boolean {
  if (typeof value === 'string') return !value.includes('\0')
  try {
    runHandler(() => fs.accessSync(value as fs.PathLike))
    return true
  } catch (error) {
    return (error as NodeJS.ErrnoException).code?.startsWith('ERR_INVALID_') !== true
  }
}

/** Recognises the arguments that Node rejects before it makes any system call. The rules change between versions, so Node decides. */
import fs from 'node:fs'
import { join } from 'node:path'
import { runHandler } from '../../service/owner.ts'
import { type FileCall, OPENED } from './files.ts'

const ONLY_DESCRIPTOR: ReadonlySet<FileCall> = new Set(OPENED)
const PATH_OR_DESCRIPTOR: ReadonlySet<FileCall> = new Set(['appendFile', 'readFile', 'truncate', 'writeFile'])
const TWO_PATHS: ReadonlySet<FileCall> = new Set(['copyFile', 'link', 'rename', 'symlink'])
/** These have required arguments after the target. */
const NEEDS_MORE: ReadonlySet<FileCall> = new Set([
  'chmod',
  'fchmod',
  'chown',
  'fchown',
  'lchown',
  'utimes',
  'futimes',
  'lutimes',
  'readv',
  'writev',
])

/** If so, the real function can be called for its error: it changes no file. */
export function hasInvalidTarget(name: FileCall, [first, second]: readonly unknown[]): boolean {
  if (ONLY_DESCRIPTOR.has(name)) return !isCount(first)
  if (PATH_OR_DESCRIPTOR.has(name) && isCount(first)) return false
  // It converts any other value to a string.
  if (name === 'realpath' && !(first instanceof URL)) return !isPath(String(first))
  return !isPath(first) || (TWO_PATHS.has(name) && !isPath(second))
}

/** Nothing can exist or be created below a regular file, and no process has this many descriptors. */
const [NO_PATH, NO_DESCRIPTOR] = [join(process.execPath, 'none'), 0x7fff_ffff]

/**
 * Throws Node's own error if an argument after the target is invalid. `real` calls Node's synchronous function, which gets a target that
 * cannot exist: it validates the arguments, and then fails in its first system call.
 */
export function validateOptions(
  name: FileCall,
  given: readonly unknown[],
  real: (name: FileCall, given: readonly unknown[]) => unknown,
): void {
  const rest = given.slice(TWO_PATHS.has(name) ? 2 : 1)
  if (isPlain(name, rest)) return
  // `truncate` would open the file first.
  const call = name === 'truncate' ? 'ftruncate' : name
  const targets = ONLY_DESCRIPTOR.has(call) ? [NO_DESCRIPTOR] : TWO_PATHS.has(call) ? [NO_PATH, NO_PATH] : [NO_PATH]
  try {
    runHandler(() => real(call, [...targets, ...(call === 'rmdir' ? [withoutRecursive(rest[0])] : rest)]))
  } catch (error) {
    if (['TypeError', 'RangeError'].includes((error as Error).name)) throw error
  }
}

/** The frequent calls that are valid on every version, and need not pay for an exception. */
function isPlain(name: FileCall, rest: readonly unknown[]): boolean {
  const [data, offset, length, position] = rest
  const hasNoneFrom = (index: number): boolean => rest.slice(index).every((each) => each === undefined)
  switch (name) {
    case 'read':
    case 'write':
      if (!ArrayBuffer.isView(data)) return name === 'write' && typeof data === 'string' && hasNoneFrom(2)
      return isCount(offset) && isCount(length) && offset + length <= data.byteLength && isCount(position ?? 0)
    case 'writeFile':
    case 'appendFile':
      return (typeof data === 'string' || ArrayBuffer.isView(data)) && hasNoneFrom(1)
    case 'readFile':
      return data === undefined || data === 'utf8'
    case 'stat':
      return data !== null
    default:
      return !NEEDS_MORE.has(name) && hasNoneFrom(0)
  }
}

/** versions.ts deals with this option. */
function withoutRecursive(options: unknown): unknown {
  const { recursive, ...others } = Object(options) as { readonly recursive?: unknown }
  return typeof recursive === 'boolean' ? others : options
}

function isCount(value: unknown): value is number {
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

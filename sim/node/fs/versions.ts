/** Options of `node:fs` that only some versions of Node accept. Where released simulators let one pass, misuse only warns. */
import fs from 'node:fs'
import { warnOutside } from '../../service/guard/warn.ts'

const MAJOR = Number.parseInt(process.versions.node, 10)

/** Whether `handle.read` accepts a bigint and rejects an invalid position. Before, it ignored both. */
export const HANDLES_VALIDATE_POSITIONS: boolean = MAJOR >= 21
/** Whether `stat` may know `throwIfNoEntry`, as `statSync` does. */
export const ASYNC_STAT_MAY_FIND_NOTHING: boolean = MAJOR >= 24

const REJECTS_RECURSIVE_RMDIR = MAJOR >= 25
const READS_INTO_BUFFERS = readsIntoBuffers()

function readsIntoBuffers(): boolean {
  try {
    fs.readFileSync('', { buffer: 0 } as object)
    return false
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ERR_INVALID_ARG_TYPE'
  }
}

export function checkRmdirOptions(options: { readonly recursive?: boolean } | undefined): void {
  if (REJECTS_RECURSIVE_RMDIR && options?.recursive !== undefined)
    warnOutside('fs.rmdir with the recursive option', 'this version of Node rejects on a real disk. Use fs.rm()')
}

/** Applies the `buffer` option of `readFile`. */
export function inUserBuffer(bytes: Buffer, options: unknown): Buffer {
  const { buffer } = Object(options) as { readonly buffer?: unknown }
  if (!READS_INTO_BUFFERS || buffer === undefined) return bytes
  const view: unknown = typeof buffer === 'function' ? buffer(bytes.length) : buffer
  if (!ArrayBuffer.isView(view) || view.byteLength < bytes.length) {
    warnOutside(
      'fs.readFile with an unsuitable buffer',
      'Node rejects on a real disk. Pass one that holds the whole file',
    )
    return bytes
  }
  const result = Buffer.from(view.buffer, view.byteOffset, bytes.length)
  bytes.copy(result)
  return result
}

/** Reads a file that an argument names. It may be a pipe or a device, so a command must read it only once. */
import { closeSync, openSync, readSync } from 'node:fs'

/** Stops one byte past the limit, so a huge file or an endless pipe can be refused without being loaded. */
export function readUpTo(file: string, limitBytes: number): Buffer {
  const buffer = Buffer.allocUnsafe(limitBytes + 1)
  const descriptor = openSync(file, 'r')
  let length = 0
  try {
    while (length < buffer.length) {
      const count = readSync(descriptor, buffer, length, buffer.length - length, null)
      if (count === 0) break
      length += count
    }
  } finally {
    closeSync(descriptor)
  }
  return buffer.subarray(0, length)
}

/** The extensions that PGlite bundles. Postgres compiles one only when it first needs it, so unused ones cost little. */
import { readdirSync, readFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { gunzipSync } from 'node:zlib'
import type { MemoryFiles } from './pglite.ts'

/** Where Postgres is installed in PGlite's file system. */
export const PREFIX = '/pglite'

const BLOCK_BYTES = 512
/** The fields of a tar header. */
const NAME = [0, 100] as const
const SIZE = [124, 136] as const
const TYPE = [156, 157] as const
const REGULAR_FILE = '0'

/** `directory` is PGlite's package. What the option `extensions` has installed stays. */
export function installBundles(files: MemoryFiles, directory: string): void {
  const dist = join(directory, 'dist')
  for (const bundle of readdirSync(dist).filter((name) => name.endsWith('.tar.gz'))) {
    for (const [name, bytes] of untar(gunzipSync(readFileSync(join(dist, bundle))))) {
      const path = posix.join(PREFIX, name)
      if (files.analyzePath(path).exists) continue
      files.mkdirTree(posix.dirname(path))
      files.writeFile(path, bytes, { canOwn: true })
    }
  }
}

function* untar(archive: Buffer): Generator<readonly [name: string, bytes: Uint8Array]> {
  for (let offset = 0; archive[offset];) {
    const header = archive.subarray(offset, (offset += BLOCK_BYTES))
    const field = ([start, end]: readonly [number, number]): string =>
      header.toString('utf8', start, end).replace(/\0[^]*/, '')
    const size = Number.parseInt(field(SIZE), 8)
    if (field(TYPE) === REGULAR_FILE)
      yield [field(NAME), new Uint8Array(archive.buffer, archive.byteOffset + offset, size)]
    offset += Math.ceil(size / BLOCK_BYTES) * BLOCK_BYTES
  }
}

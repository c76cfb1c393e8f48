/** A data directory as one buffer: an index in JSON, a zero byte, and the contents of the files. It loads without copying them. */
import type { MemoryFiles } from './pglite.ts'

/** The size of each file of the write-ahead log. */
export const SEGMENT_MIB = 1

/** A directory has no size. */
type Entry = readonly [path: string, size?: number]

export function packImage(files: MemoryFiles, root: string): Buffer {
  const index: Entry[] = []
  const contents: Uint8Array[] = []

  function add(path: string): void {
    if (files.isDir(files.stat(root + path).mode)) {
      index.push([path])
      for (const name of files.readdir(root + path)) if (name !== '.' && name !== '..') add(`${path}/${name}`)
    } else {
      const bytes = files.readFile(root + path)
      index.push([path, bytes.length])
      contents.push(bytes)
    }
  }

  add('')
  return Buffer.concat([Buffer.from(`${JSON.stringify(index)}\0`), ...contents])
}

/** Postgres then writes into `image`. */
export function unpackImage(files: MemoryFiles, root: string, image: Buffer): void {
  const indexBytes = image.indexOf(0)
  let offset = image.byteOffset + indexBytes + 1
  for (const [path, size] of JSON.parse(image.toString('utf8', 0, indexBytes)) as Entry[]) {
    if (size === undefined) files.mkdirTree(root + path)
    else files.writeFile(root + path, new Uint8Array(image.buffer, offset, size), { canOwn: true })
    offset += size ?? 0
  }
}

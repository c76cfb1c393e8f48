/** Postgres runs in memory, and only its write-ahead log goes to the host's disk. After a crash, it replays that over the image. */
import fs from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { noteDeviation } from '../../../service/backend-channel.ts'
import { SEGMENT_MIB } from './image.ts'
import type { MemoryFile, MemoryFiles } from './pglite.ts'

const SEGMENT_NAME = /^[0-9A-F]{24}$/
const DIRECTORY = '/data'
const CONTROL = 'pg_control'
const RETRY_MS = 100

interface Change {
  readonly file: MemoryFile
  readonly start: number
  readonly end: number
}

export class WriteAheadLog {
  /** By name. Bound: the segments that Postgres writes for one message. */
  readonly #unsaved = new Map<string, Change>()
  /** The names on the disk. Bound: one for each segment that the run writes. */
  readonly #saved = new Set<string>(fs.readdirSync(DIRECTORY))

  /** Before Postgres starts in `root`. */
  restore(files: MemoryFiles, root: string): void {
    for (const name of this.#saved) {
      const path = `${DIRECTORY}/${name}`
      if (name === CONTROL) files.writeFile(`${root}/global/${name}`, fs.readFileSync(path))
      else if (SEGMENT_NAME.test(name))
        files.writeFile(`${root}/pg_wal/${name}`, Buffer.concat([fs.readFileSync(path)], SEGMENT_MIB << 20))
      // The last process may have crashed before its sync, and clients are about to see what it wrote.
      synced(path, 'r')
    }
    if (this.#saved.size > 0) synced(DIRECTORY, 'r')

    const write = files.write.bind(files)
    files.write = (stream, bytes, offset, length, position, canOwn) => {
      if (position !== undefined && SEGMENT_NAME.test(stream.node.name))
        this.#changed(stream.node, position, position + length)
      return write(stream, bytes, offset, length, position, canOwn)
    }
  }

  /** After Postgres has started. Its first control file says that it was running, and so must recover from the image's checkpoint. */
  keepControlFile(files: MemoryFiles, root: string): void {
    const contents = files.readFile(`${root}/global/${CONTROL}`)
    if (!this.#saved.has(CONTROL)) this.#changed({ name: CONTROL, contents }, 0, contents.length)
  }

  /** Waits while the disk is full. A power loss throws from a write, so this cannot run within Postgres. */
  async save(): Promise<void> {
    for (const [name, change] of this.#unsaved) {
      while (!this.#tryToSave(name, change)) await sleep(RETRY_MS)
      this.#unsaved.delete(name)
    }
  }

  #changed(file: MemoryFile, start: number, end: number): void {
    const earlier = this.#unsaved.get(file.name) ?? { start, end }
    this.#unsaved.set(file.name, { file, start: Math.min(start, earlier.start), end: Math.max(end, earlier.end) })
  }

  #tryToSave(name: string, { file: { contents }, start, end }: Change): boolean {
    const path = `${DIRECTORY}/${name}`
    try {
      if (this.#saved.has(name)) {
        synced(path, 'r+', (descriptor) => {
          for (let at = start; at < end;) at += fs.writeSync(descriptor, contents, at, end - at, at)
        })
      } else {
        // It may replace a file of the image, so it must be whole or absent.
        fs.writeFileSync(`${path}.new`, contents.subarray(0, end), { flush: true })
        fs.renameSync(`${path}.new`, path)
        synced(DIRECTORY, 'r')
        this.#saved.add(name)
      }
      return true
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error
      noteDeviation('stalled all queries while its disk was full')
      return false
    }
  }
}

function synced(path: string, flags: string, write?: (descriptor: number) => void): void {
  const descriptor = fs.openSync(path, flags)
  try {
    write?.(descriptor)
    fs.fsyncSync(descriptor)
  } finally {
    fs.closeSync(descriptor)
  }
}

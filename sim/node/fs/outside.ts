/**
 * Everything that `node:fs` can reach outside the simulated disk. The standard streams and `/proc` belong to the host; other files are
 * the real ones, and can only be read.
 */
import fs from 'node:fs'
import { posix, sep } from 'node:path'
import { StringDecoder } from 'node:string_decoder'
import { isBytes } from '../../../src/input/realm.ts'
import { runHandler } from '../../service/owner.ts'
import type { SimulatedNode } from '../answers.ts'
import {
  bytesOf,
  decoded,
  fileError,
  flagsOf,
  optionsOf,
  pipeStats,
  type StatOptions,
  textOfPath,
  type WriteOptions,
  writtenBy,
} from './values.ts'
import { type FileCall, MOST_OPEN, READING, refuseReal } from './files.ts'
import { MEMORY } from '../builtins/system.ts'

type Standard = 0 | 1 | 2

const STANDARD: ReadonlyMap<unknown, Standard> = new Map<unknown, Standard>([
  [0, 0],
  [1, 1],
  [2, 2],
  ['/dev/stdin', 0],
  ['/dev/stdout', 1],
  ['/dev/stderr', 2],
])

const READ_ONLY: ReadonlySet<FileCall> = new Set([...READING, 'open', 'close', 'fstat', 'read', 'readv'])

/** What metrics libraries read: the text of a file, or the names in a directory. The rest of `/proc` and `/sys` does not exist. */
const KERNEL_FILES: ReadonlyMap<string, string | readonly string[]> = new Map(
  Object.entries({
    '/proc/self/status': `Name:\tnode\n${['VmSize', 'VmRSS', 'VmData'].map((field) => `${field}:\t${MEMORY.rss / 1024} kB\n`).join('')}`,
    '/proc/self/limits': `Limit           Soft Limit  Hard Limit  Units\nMax open files  ${MOST_OPEN}       ${MOST_OPEN}       files\n`,
    '/proc/self/fd': ['0', '1', '2', '3'],
  }),
)

export class OutsideFiles {
  readonly #node: SimulatedNode
  /** The real descriptors that this process opened. Bound: the limit of the real process. */
  readonly #opened = new Set<number>()
  /** A character may be split between two writes. */
  readonly #decoders = { 1: new StringDecoder(), 2: new StringDecoder() }

  constructor(node: SimulatedNode) {
    this.#node = node
    node.host.process.whenEnded(() => {
      for (const descriptor of this.#opened) runHandler(() => fs.closeSync(descriptor))
      this.#opened.clear()
    })
  }

  /** Returns the function that makes the call. A refusal throws at once, while the caller is still on the stack. */
  prepare(name: FileCall, given: readonly unknown[], real: (...given: readonly unknown[]) => unknown): () => unknown {
    const [subject, ...others] = given
    const isPath = typeof subject === 'string' || subject instanceof URL || isBytes(subject)
    const path = isPath ? posix.normalize(textOfPath(subject).replaceAll(sep, '/')) : ''
    const standard = STANDARD.get(isPath ? path : subject)
    if (standard !== undefined && (name === 'write' || name === 'writev')) {
      // Node's thread pool completes it even if the process exits in this turn, and pino relies on that.
      const written = this.#standardCall(name, standard, others)
      return () => written
    }
    if (standard !== undefined) return () => this.#standardCall(name, standard, others)
    if (!onlyReads(name, others[0])) refuseReal(this.#node, name, isPath ? path : String(subject))
    if (name === 'close' && typeof subject === 'number' && !this.#opened.has(subject)) return () => fail('EBADF', name)
    if (/^\/dev\/u?random$/.test(path)) this.#node.host.refuse(path, 'use crypto.randomBytes')
    if (/^\/(?:proc|sys)(?:\/|$)/.test(path)) return () => this.#kernelCall(name, path, others[0])
    return () => {
      const result = runHandler(() => real(...given))
      if (name === 'open') this.#opened.add(result as number)
      if (name === 'close') this.#opened.delete(subject as number)
      return result
    }
  }

  /** Input is empty, and output is the console output of the host. */
  #standardCall(name: FileCall, descriptor: Standard, given: readonly unknown[]): unknown {
    const [first, second] = given
    switch (name) {
      case 'open':
        return descriptor
      case 'exists':
        return true
      case 'access':
      case 'close':
      case 'fsync':
      case 'fdatasync':
        return undefined
      case 'stat':
      case 'fstat':
        return pipeStats(first as StatOptions | undefined)
      case 'read':
      case 'readv':
        return 0
      case 'readFile':
        return decoded(Buffer.alloc(0), optionsOf(first as object).encoding)
      case 'write':
        return this.#print(descriptor, writtenBy(given).bytes)
      case 'writev':
        return this.#print(descriptor, Buffer.concat((first as readonly unknown[]).map(bytesOf)))
      case 'writeFile':
      case 'appendFile': {
        const encoding = (optionsOf(second as object).encoding || 'utf8') as BufferEncoding
        return void this.#print(descriptor, typeof first === 'string' ? Buffer.from(first, encoding) : bytesOf(first))
      }
      default:
        return refuseReal(this.#node, name, String(descriptor))
    }
  }

  #print(descriptor: Standard, bytes: Buffer): number {
    if (descriptor === 0) return fail('EBADF', 'write')
    this.#node.write(descriptor, this.#decoders[descriptor].write(bytes))
    return bytes.length
  }

  #kernelCall(name: FileCall, path: string, options: unknown): unknown {
    const contents = KERNEL_FILES.get(path.replace(`/proc/${process.pid}/`, '/proc/self/').replace(/\/$/, ''))
    if (name === 'exists') return contents !== undefined
    if (contents === undefined) return fail('ENOENT', name === 'readFile' ? 'open' : name, path)
    if (name === 'access') return undefined
    if (name === 'readFile' && typeof contents === 'string')
      return decoded(Buffer.from(contents), optionsOf(options as object).encoding)
    if (name === 'readdir' && typeof contents !== 'string') return [...contents]
    return this.#node.host.refuse(`fs.${name} on ${path}`, 'use readFile or readdir')
  }
}

/** Even `readFile` creates or truncates a file if its flag says so. */
function onlyReads(name: FileCall, options: unknown): boolean {
  if (name !== 'open' && name !== 'readFile') return READ_ONLY.has(name)
  const flags = name === 'open' ? (options as string) : optionsOf(options as WriteOptions).flag
  return flagsOf(flags) === fs.constants.O_RDONLY
}

function fail(code: string, syscall: string, ...paths: readonly string[]): never {
  throw fileError(code, syscall, ...paths)
}

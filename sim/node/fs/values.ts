/** What the functions of `node:fs` are given and what they return, in the many forms that they allow. */
import fs from 'node:fs'
import { parse, resolve, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { getSystemErrorMap } from 'node:util'
import { isBytes } from '../../../src/input/realm.ts'
import { DISK_FOLDER, DiskDirectory, type DiskEntry, DiskFile, type DiskPath } from '../../machine/disk.ts'

export type Path = string | URL | Uint8Array

type Encoding = BufferEncoding | 'buffer' | null | undefined

export type Options<Known> = (Known & { readonly encoding?: Encoding }) | Encoding

interface Abortable {
  readonly signal?: AbortSignal
}

export interface ReadOptions extends Abortable {
  readonly flag?: string | number
}

export interface WriteOptions extends ReadOptions {
  readonly mode?: Mode
  readonly flush?: boolean
}

export interface StatOptions {
  readonly bigint?: boolean
  readonly throwIfNoEntry?: boolean
}

/** Permissions; as text, they are octal. */
export type Mode = number | string

export function modeOf(mode: Mode): number {
  return typeof mode === 'string' ? Number.parseInt(mode, 8) : mode
}

/** In seconds, unless it is a date. */
export type Time = number | string | Date

/** Where a file is on the disk; undefined if it is elsewhere. */
export function placeOf(path: unknown): DiskPath | undefined {
  if (typeof path !== 'string' && !(path instanceof URL) && !isBytes(path)) return undefined
  const whole = resolve(textOfPath(path))
  const [first, ...place] = whole.slice(parse(whole).root.length).split(sep)
  return first === DISK_FOLDER ? place : undefined
}

export function pathTo(place: DiskPath): string {
  return resolve(sep, DISK_FOLDER, ...place)
}

export function textOfPath(path: Path): string {
  return typeof path === 'string' ? path : path instanceof URL ? fileURLToPath(path) : bytesOf(path).toString()
}

export function optionsOf<Known extends object>(options: Options<Known>): Partial<Known> & { readonly encoding?: Encoding } {
  return (typeof options === 'string' ? { encoding: options } : options ?? {}) as Partial<Known>
}

/** Node does not export this flag on Windows, where libuv gives it this value. */
export const O_SYNC: number = (fs.constants as { readonly O_SYNC?: number }).O_SYNC ?? 0x0800_0000

const FLAGS = /^(?:rs?|sr|[aw]x?|x[aw]|as|sa)\+?$/

/** Each letter of `r+`, `wx` and so on has its own meaning. */
export function flagsOf(flags: string | number | null = 'r'): number {
  if (typeof flags === 'number') return flags
  if (!FLAGS.test(flags ?? 'r')) throw wrong(TypeError, 'ERR_INVALID_ARG_VALUE', `The argument 'flags' is invalid. Received '${flags}'`)
  const { O_APPEND, O_CREAT, O_EXCL, O_RDONLY, O_RDWR, O_TRUNC, O_WRONLY } = fs.constants
  const has = (letter: string): boolean => (flags ?? 'r').includes(letter)
  const access = has('+') ? O_RDWR : has('w') || has('a') ? O_WRONLY : O_RDONLY
  return access | (has('w') ? O_CREAT | O_TRUNC : has('a') ? O_CREAT | O_APPEND : 0) | (has('x') ? O_EXCL : 0) | (has('s') ? O_SYNC : 0)
}

/** Throws a `TypeError` for anything but bytes. */
export function bytesOf(data: unknown): Buffer {
  if (ArrayBuffer.isView(data)) return Buffer.from(data.buffer, data.byteOffset, data.byteLength)
  throw wrong(TypeError, 'ERR_INVALID_ARG_TYPE', `The data must be a string, a Buffer, a TypedArray or a DataView. Received ${String(data)}`)
}

/** An error of who calls. */
function wrong(kind: ErrorConstructor, code: string, message: string): Error {
  return Object.assign(new kind(message), { code })
}

/** Bytes as somebody wants to read them. */
export function decoded(bytes: Buffer, encoding: Encoding): Buffer | string {
  return encoding === undefined || encoding === null || encoding === 'buffer' ? bytes : bytes.toString(encoding)
}

/** The name of a file as somebody wants to read it: as text, unless they say otherwise. */
export function named(name: string, encoding: Encoding): Buffer | string {
  return decoded(Buffer.from(name), encoding ?? 'utf8')
}

interface Transfer {
  readonly buffer: NodeJS.ArrayBufferView
  readonly offset: number
  readonly length: number
  /** Undefined for the place where the last read or write has ended. */
  readonly position: number | undefined
}

/** How much a read without a buffer takes at the most. */
const READ_BYTES = 16_384

/** From what comes behind the descriptor: `buffer, offset, length, position`, or `buffer, options`, or options alone. */
export function transferOf([first, second, size, place]: readonly unknown[]): Transfer {
  const given = ArrayBuffer.isView(first) ? { buffer: first, ...(typeof second === 'object' ? second : { offset: second, length: size, position: place }) } : first
  const { buffer = Buffer.alloc(READ_BYTES), offset, length, position } = (given ?? {}) as { readonly [key in keyof Transfer]?: Transfer[key] | null } & { readonly buffer?: Transfer['buffer'] }
  const from = offset ?? 0
  const at = position === undefined || position === null ? -1 : Number(position)
  const most = buffer.byteLength - from
  if (most < 0 || (length ?? 0) > most) throw wrong(RangeError, 'ERR_OUT_OF_RANGE', `The value of "length" is out of range. It must be <= ${most}. Received ${length}`)
  return { buffer, offset: from, length: length ?? most, position: at < 0 ? undefined : at }
}

/** The same for a write, which may also be `text, position, encoding`. */
export function writtenBy(given: readonly unknown[]): { readonly bytes: Buffer; readonly position: number | undefined } {
  const [data, place, encoding] = given
  if (typeof data === 'string') return { bytes: Buffer.from(data, encoding as BufferEncoding), position: typeof place === 'number' ? place : undefined }
  const { buffer, offset, length, position } = transferOf([bytesOf(data), ...given.slice(1)])
  return { bytes: bytesOf(buffer).subarray(offset, offset + length), position }
}

/** An error of the system, as Node tells it. */
export function fileError(code: string, syscall: string, ...[path, dest]: readonly string[]): NodeJS.ErrnoException {
  const [errno, [, words]] = [...getSystemErrorMap()].find(([, [known]]) => known === code) ?? [0, [code, 'unknown error']]
  const about = `${path === undefined ? '' : ` '${path}'`}${dest === undefined ? '' : ` -> '${dest}'`}`
  const places = { ...(path === undefined ? {} : { path }), ...(dest === undefined ? {} : { dest }) }
  return Object.assign(new Error(`${code}: ${words}, ${syscall}${about}`), { errno, code, syscall, ...places })
}

/** Node makes them of real files only, so these are given the methods of such ones. */
const [STATS, BIG_STATS] = [false, true].map((bigint) => Object.getPrototypeOf(fs.statSync('.', { bigint })) as object) as [object, object]

export function statsOf(entry: DiskEntry, options?: StatOptions): object {
  const size = entry instanceof DiskFile ? entry.contents.bytes.length : 4096
  const type = entry instanceof DiskDirectory ? fs.constants.S_IFDIR : fs.constants.S_IFREG
  const times = { atime: entry.readMs, mtime: entry.modifiedMs, ctime: entry.changedMs, birthtime: entry.createdMs }
  return makeStats(type | entry.mode, entry.number, size, times, options)
}

/** The standard streams of a host look like pipes. */
export function pipeStats(options?: StatOptions): object {
  return makeStats(fs.constants.S_IFIFO | 0o600, 0, 0, { atime: 0, mtime: 0, ctime: 0, birthtime: 0 }, options)
}

function makeStats(mode: number, ino: number, size: number, times: Readonly<Record<string, number>>, { bigint = false }: StatOptions = {}): object {
  const numbers = { dev: 1, mode, nlink: 1, uid: 0, gid: 0, rdev: 0, blksize: 4096, ino, size, blocks: Math.ceil(size / 512) }
  const all = [
    ...Object.entries(numbers), ...Object.entries(times).map(([name, ms]) => [`${name}Ms`, ms] as const),
  ].map(([name, value]) => [name, bigint ? BigInt(Math.floor(value)) : value])
  const nanoseconds = Object.entries(times).map(([name, ms]) => [`${name}Ns`, BigInt(Math.floor(1_000_000 * ms))])
  const methods = bigint ? BIG_STATS : STATS
  // Newer versions of Node make the dates from the numbers when somebody looks at them.
  const dates = 'mtime' in methods ? [] : Object.entries(times).map(([name, ms]) => [name, new Date(ms)])
  return Object.assign(Object.create(methods) as object, Object.fromEntries([...all, ...(bigint ? nanoseconds : []), ...dates]))
}

/** The numbers that libuv has for what a name in a directory is. */
const [FILE_TYPE, DIRECTORY_TYPE] = [1, 2]

/** Node's types hide that it can be made. */
const Dirent = fs.Dirent as unknown as new (name: Buffer | string, type: number, path: string) => fs.Dirent

export function direntOf(name: Buffer | string, entry: DiskEntry, path: string): fs.Dirent {
  return new Dirent(name, entry instanceof DiskDirectory ? DIRECTORY_TYPE : FILE_TYPE, path)
}

export function setTimes(entry: DiskEntry, read: Time, modified: Time): void {
  const [readMs, modifiedMs] = [read, modified].map((time) => (typeof time === 'object' ? time.getTime() : 1000 * Number(time))) as [number, number]
  entry.readMs = readMs
  entry.modifiedMs = modifiedMs
}

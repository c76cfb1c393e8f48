/** What `open` of `node:fs/promises` resolves with on a simulated host. */
import { EventEmitter } from 'node:events'
import fs from 'node:fs'
import { createInterface, type Interface } from 'node:readline'
import { Readable } from 'node:stream'
import { fileError, transferOf } from './values.ts'
import type { FileCall } from './files.ts'

/** Does what a function of `node:fs/promises` does, or one of `node:fs` that is given a descriptor. */
type Ask = (name: FileCall, ...given: readonly unknown[]) => Promise<unknown>

export class FileHandle extends EventEmitter {
  /** -1 once it is closed. */
  fd: number
  readonly #ask: Ask
  /** Settles when nothing goes on that was asked for so far. */
  #busy: Promise<unknown> = Promise.resolve()
  #closed: Promise<void> | undefined

  constructor(fd: number, ask: Ask) {
    super()
    this.fd = fd
    this.#ask = ask
  }

  async read(...given: readonly unknown[]): Promise<object> {
    const transfer = transferOf(given)
    return { bytesRead: await this.#do('read', transfer.buffer, transfer), buffer: transfer.buffer }
  }

  async readv(buffers: readonly NodeJS.ArrayBufferView[], position?: number): Promise<object> {
    return { bytesRead: await this.#do('readv', buffers, position), buffers }
  }

  async write(data: unknown, ...given: readonly unknown[]): Promise<object> {
    return { bytesWritten: await this.#do('write', data, ...given), buffer: data }
  }

  async writev(buffers: readonly NodeJS.ArrayBufferView[], position?: number): Promise<object> {
    return { bytesWritten: await this.#do('writev', buffers, position), buffers }
  }

  readFile(options?: unknown): Promise<unknown> {
    return this.#do('readFile', options)
  }

  writeFile(data: unknown, options?: unknown): Promise<unknown> {
    return this.#do('writeFile', data, options)
  }

  appendFile(data: unknown, options?: unknown): Promise<unknown> {
    return this.#do('writeFile', data, options)
  }

  stat(options?: unknown): Promise<unknown> {
    return this.#do('fstat', options)
  }

  sync(): Promise<unknown> {
    return this.#do('fsync')
  }

  datasync(): Promise<unknown> {
    return this.#do('fdatasync')
  }

  truncate(size?: number): Promise<unknown> {
    return this.#do('ftruncate', size)
  }

  chmod(mode: number): Promise<unknown> {
    return this.#do('fchmod', mode)
  }

  chown(user: number, group: number): Promise<unknown> {
    return this.#do('fchown', user, group)
  }

  utimes(read: unknown, modified: unknown): Promise<unknown> {
    return this.#do('futimes', read, modified)
  }

  /** Waits for what goes on. Safe to call twice. */
  close(): Promise<void> {
    return (this.#closed ??= this.#close())
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  createReadStream(options: object = {}): fs.ReadStream {
    return fs.createReadStream('', this.#streamed(options))
  }

  createWriteStream(options: object = {}): fs.WriteStream {
    return fs.createWriteStream('', this.#streamed(options))
  }

  readLines(options: object = {}): Interface {
    return createInterface({ input: this.createReadStream(options), crlfDelay: Infinity })
  }

  readableWebStream(): ReadableStream {
    return Readable.toWeb(this.createReadStream({ autoClose: false })) as ReadableStream
  }

  async #do(name: FileCall, ...given: readonly unknown[]): Promise<unknown> {
    if (this.fd === -1) throw fileError('EBADF', name)
    const asked = this.#ask(name, this.fd, ...given)
    this.#busy = this.#busy.then(() => asked).catch(() => {})
    return asked
  }

  async #close(): Promise<void> {
    await this.#busy
    const { fd } = this
    this.fd = -1
    await this.#ask('close', fd)
    this.emit('close')
  }

  /** A stream closes the whole handle, not only its descriptor. */
  #streamed(options: object): object {
    const close = (_: number, done: (error?: unknown) => void): void => void this.close().then(() => done(), done)
    return { ...options, fd: this.fd, fs: { ...fs, close } }
  }
}

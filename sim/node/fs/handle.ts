/** What `open` of `node:fs/promises` resolves with on a simulated host. */
import { EventEmitter } from 'node:events'
import fs from 'node:fs'
import { createInterface, type Interface } from 'node:readline'
import { finished } from 'node:stream'
import { normalized } from './forms.ts'
import { type Done, READ_BYTES } from './values.ts'
import type { FileCall } from './files.ts'

/** Does what a function of `node:fs/promises` does, or one of `node:fs` that is given a descriptor. */
export type Ask = (name: FileCall, ...given: readonly unknown[]) => Promise<unknown>

export class FileHandle extends EventEmitter {
  /** -1 once it is closed. */
  fd: number
  readonly #ask: Ask
  /** The handle itself until `close()`, its pending calls and its streams. The last of them closes the descriptor. */
  #users = 1
  #closed: Promise<void> | undefined
  #settleClose: ((closed: Promise<void>) => void) | undefined
  /** It gives only one web stream. */
  #isLocked = false

  constructor(fd: number, ask: Ask) {
    super()
    this.fd = fd
    this.#ask = ask
  }

  async read(...given: readonly unknown[]): Promise<{ readonly bytesRead: number; readonly buffer: unknown }> {
    const [, ...transfer] = normalized('read', 'promise', [this.fd, ...given])
    return { bytesRead: (await this.#do('read', ...transfer)) as number, buffer: transfer[0] }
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

  /** Ends the handle's streams, and waits for them and for pending calls. Safe to call twice. Bound to the handle, as in Node. */
  readonly close = (): Promise<void> => {
    if (this.#closed === undefined) {
      this.#closed = new Promise((resolve) => (this.#settleClose = resolve))
      this.#release()
      this.emit('close')
    }
    return this.#closed
  };

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  createReadStream(options?: object): fs.ReadStream {
    return this.#stream(fs.createReadStream, options, (stream) => stream.destroy())
  }

  createWriteStream(options?: object): fs.WriteStream {
    // Without `autoClose`, a stream that has finished or failed does not release the handle by itself.
    return this.#stream(fs.createWriteStream, options, (stream) => {
      finished(stream, () => stream.destroy())
      stream.end()
    })
  }

  readLines(options?: object): Interface {
    return createInterface({ input: this.createReadStream(options), crlfDelay: Infinity })
  }

  readableWebStream({ autoClose = false }: { readonly autoClose?: boolean } = {}): ReadableStream {
    if (this.#closed !== undefined) throw invalidState(this.fd === -1 ? 'closed' : 'closing')
    if (this.#isLocked) throw invalidState('locked')
    this.#isLocked = true
    let isOpen = true
    const end = (controller: ReadableByteStreamController): void => {
      if (!isOpen) return
      isOpen = false
      controller.close()
      controller.byobRequest?.respond(0)
    }
    return new ReadableStream({
      type: 'bytes',
      autoAllocateChunkSize: READ_BYTES,
      start: (controller) => void this.once('close', () => end(controller)),
      pull: async (controller) => {
        const { bytesRead } = await this.read(controller.byobRequest?.view).catch((error: unknown) => {
          isOpen = false
          throw error
        })
        if (bytesRead === 0) return autoClose ? this.close() : end(controller)
        if (isOpen) controller.byobRequest?.respond(bytesRead)
      },
      cancel: async () => {
        isOpen = false
        if (autoClose) await this.close()
      },
    })
  }

  async #do(name: FileCall, ...given: readonly unknown[]): Promise<unknown> {
    if (this.fd === -1) throw Object.assign(new Error('file closed'), { code: 'EBADF', syscall: name })
    this.#users++
    try {
      return await this.#ask(name, this.fd, ...given)
    } finally {
      this.#release()
    }
  }

  #release(): void {
    if (--this.#users > 0) return
    const { fd } = this
    this.fd = -1
    this.#settleClose?.(this.#ask('close', fd) as Promise<void>)
  }

  /** The stream reaches the file only through this handle. Closing either closes the other, the stream by `end`. */
  #stream<Stream extends EventEmitter>(create: (path: string, options: object) => Stream, options: object | undefined, end: (stream: Stream) => void): Stream {
    let isReleased = false
    const release = (): void => {
      if (isReleased) return
      isReleased = true
      this.off('close', onClose)
      this.#release()
    }
    const transfer = (name: FileCall) => (_: number, data: unknown, ...rest: unknown[]): void => {
      const done = rest.pop() as Done
      this.#do(name, data, ...rest).then((count) => done(null, count, data), (error) => done(error, 0, data))
    }
    const calls = {
      read: transfer('read'),
      write: transfer('write'),
      writev: transfer('writev'),
      fsync: (_: number, done: Done): void => void this.sync().then(() => done(), done),
      close: (_: number, done: Done): void => {
        release()
        this.close().then(() => done(), done)
      },
    }
    const stream = create('', { ...options, fd: this.fd, fs: calls })
    const onClose = (): void => end(stream)
    this.#users++
    this.once('close', onClose)
    // Node's streams never close descriptor 0.
    return this.fd === 0 ? stream.once('close', release) : stream
  }
}

function invalidState(state: string): Error {
  return Object.assign(new Error(`Invalid state: The FileHandle is ${state}`), { code: 'ERR_INVALID_STATE' })
}

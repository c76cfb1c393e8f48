import type { Socket } from 'node:net'
import { Readable } from 'node:stream'
import type { Transport } from './core.ts'

/** The package's own transport stops reading during a blocking command, and so would not notice that its client has gone. */
export class SocketTransport implements Transport {
  readonly #socket: Socket
  readonly #closing = new AbortController()
  /** Bound: what the client has sent behind a blocking command. */
  readonly #input = new Readable({ read() {} })
  /** Bound: the replies of one event. */
  readonly #replies: Buffer[] = []

  constructor(socket: Socket) {
    this.#socket = socket
    socket.on('data', (chunk) => {
      if (!this.signal.aborted) this.#input.push(chunk)
    })
  }

  get signal(): AbortSignal {
    return this.#closing.signal
  }

  read(): AsyncIterable<Buffer> {
    return this.#input
  }

  /** Like Redis, it sends once the commands that have arrived have run. */
  write(reply: Buffer): void {
    if (this.#replies.push(reply) === 1) process.nextTick(() => this.#flush())
  }

  close(): void {
    if (this.signal.aborted) return
    this.#closing.abort()
    this.#input.push(null)
    this.#flush()
    this.#socket.destroySoon()
  }

  #flush(): void {
    const replies = this.#replies.splice(0)
    if (replies.length > 0 && this.#socket.writable) this.#socket.write(Buffer.concat(replies))
  }
}

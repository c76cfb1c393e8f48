/**
 * Short-lived sockets on ephemeral ports, for datagrams that the main socket cannot deliver. Each has its own send
 * buffer and starts its own NAT flows. Peers accept them as they accept a member behind address translation.
 */
import { createSocket, type RemoteInfo, type Socket } from 'node:dgram'
import { FRESH_PORT_MS } from '../runtime/surroundings.ts'
import { socketType } from './ip.ts'
import { immediateHost, takeAsIs } from './lookup.ts'

/** With Linux's default `wmem_max`, this many send buffers hold about 4,400 full datagrams. */
export const SPARE_SOCKETS_LIMIT = 24

/** Beyond this many sockets `fresh` reuses the open ones, which leaves the rest for `writable`. */
const FRESH_LIMIT = 8

/** How long a socket waits for replies after its last use. */
const LINGER_MS = 3000

const SWEEP_INTERVAL_MS = 1000

/** Whether the kernel's send buffer is full, so that datagrams queue in the process. Deno does not report this. */
export function isBlocked(socket: Socket): boolean {
  try {
    return socket.getSendQueueCount?.() > 0
  } catch {
    // The socket has closed, which the send reports.
    return false
  }
}

export function closeSocket(socket: Socket, closed?: () => void): void {
  try {
    socket.close(closed)
  } catch {
    // The runtime has closed it already.
    closed?.()
  }
}

export interface SpareSocketHandlers {
  opened(socket: Socket): void
  received(bytes: Uint8Array, source: RemoteInfo, socket: Socket): void
}

export class SpareSockets {
  readonly #host: string
  readonly #handlers: SpareSocketHandlers
  /** Value: when it closes. Bound: {@link SPARE_SOCKETS_LIMIT}. */
  readonly #open = new Map<Socket, number>()
  #fresh: { readonly socket: Socket; readonly until: number } | undefined
  #reuses = 0
  #sweeper: NodeJS.Timeout | undefined

  constructor(host: string, handlers: SpareSocketHandlers) {
    this.#host = host
    this.#handlers = handlers
  }

  /** A socket with room in its send buffer, if one can be had. */
  writable(): Socket | undefined {
    for (const socket of this.#open.keys()) if (!isBlocked(socket) && this.retain(socket)) return socket
    return this.#open.size < SPARE_SOCKETS_LIMIT ? this.#bind() : undefined
  }

  /** A socket on another port than half a second ago, if one can be had. */
  fresh(): Socket | undefined {
    const now = performance.now()
    if (this.#fresh === undefined || now >= this.#fresh.until) {
      const { size } = this.#open
      const socket = size < FRESH_LIMIT ? this.#bind() : [...this.#open.keys()][this.#reuses++ % size]
      if (socket === undefined) return undefined
      this.#fresh = { socket, until: now + FRESH_PORT_MS }
    }
    return this.retain(this.#fresh.socket) ? this.#fresh.socket : undefined
  }

  /** Keeps a socket open for at least `forMs`. Returns false if it has already closed. */
  retain(socket: Socket, forMs: number = LINGER_MS): boolean {
    const closesAt = this.#open.get(socket)
    if (closesAt === undefined) return false
    this.#open.set(socket, Math.max(closesAt, performance.now() + forMs))
    return true
  }

  close(): void {
    for (const socket of this.#open.keys()) this.#release(socket)
  }

  #bind(): Socket | undefined {
    let socket: Socket
    try {
      socket = createSocket({ type: socketType(this.#host), lookup: takeAsIs })
    } catch {
      return undefined
    }
    this.#open.set(socket, performance.now() + LINGER_MS)
    this.#sweeper ??= setInterval(() => this.#sweep(), SWEEP_INTERVAL_MS).unref()
    socket.on('error', () => this.#release(socket))
    socket.on('listening', () => this.#handlers.opened(socket))
    socket.on('message', (bytes, source) => this.#handlers.received(bytes, source, socket))
    try {
      socket.unref()
      socket.bind({ address: immediateHost(this.#host), port: 0, exclusive: true })
    } catch {
      this.#release(socket)
    }
    return this.#open.has(socket) ? socket : undefined
  }

  #sweep(): void {
    const now = performance.now()
    for (const [socket, closesAt] of this.#open) if (now >= closesAt) this.#release(socket)
  }

  #release(socket: Socket): void {
    if (!this.#open.delete(socket)) return
    if (this.#open.size === 0) {
      clearInterval(this.#sweeper)
      this.#sweeper = undefined
    }
    closeSocket(socket)
  }
}

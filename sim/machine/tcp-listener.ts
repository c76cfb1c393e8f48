/** A listening TCP socket: the addresses that it covers, and its accept queue. */
import type { Address } from '../../src/protocol/types.ts'
import { hears } from './bound.ts'
import type { TcpConnection, TcpUser } from './tcp-connection.ts'

export interface ListenOptions {
  readonly backlog?: number
  readonly ipv6Only?: boolean
  readonly reusePort?: boolean
}

/** Linux's `somaxconn`. */
const MAX_BACKLOG = 4096

export class TcpListener {
  readonly user: TcpUser
  readonly address: Address
  readonly #accept: (connection: TcpConnection) => void
  readonly #options: ListenOptions
  /** Established, but not accepted yet. Bound: the backlog, plus the handshakes in progress when it filled up. */
  readonly #queue = new Set<TcpConnection>()
  #isClosed = false

  constructor(user: TcpUser, address: Address, accept: (connection: TcpConnection) => void, options: ListenOptions) {
    this.user = user
    this.address = address
    this.#accept = accept
    this.#options = options
  }

  /** While it is, SYNs are dropped. Linux admits one more than the backlog. */
  get isFull(): boolean {
    const { backlog = MAX_BACKLOG } = this.#options
    return this.#queue.size > (backlog < 0 ? MAX_BACKLOG : Math.min(backlog, MAX_BACKLOG))
  }

  hears(host: string): boolean {
    return covers(this.address.host, this.#options, host)
  }

  /** Whether it keeps another socket from binding to its port on this address. */
  conflicts(host: string, options: ListenOptions): boolean {
    if (options.reusePort === true && this.#options.reusePort === true) return false
    return this.hears(host) || covers(host, options, this.address.host)
  }

  enqueue(connection: TcpConnection): void {
    if (this.#isClosed) return connection.close(true)
    this.#queue.add(connection)
    this.user.hear(() => {
      if (this.#queue.delete(connection)) this.#accept(connection)
    })
  }

  /** Resets the connections that were not accepted. */
  close(): void {
    this.#isClosed = true
    for (const connection of this.#queue) connection.close(true)
    this.#queue.clear()
  }
}

function covers(bound: string, { ipv6Only = false }: ListenOptions, host: string): boolean {
  if (ipv6Only && bound === '::') return host.includes(':')
  return hears(bound, host)
}

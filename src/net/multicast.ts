/**
 * Membership of an IPv4 multicast group. Every interface is named when joining and sending: the system's own choice follows the
 * default route, which may be missing or lead elsewhere.
 */
import { createSocket, type Socket } from 'node:dgram'
import { networkInterfaces } from 'node:os'
import type { Address } from '../protocol/types.ts'
import type { Multicast, MulticastHandlers, MulticastOptions } from '../runtime/surroundings.ts'
import { immediateHost, takeAsIs, withoutMark } from './lookup.ts'
import { closeSocket, isBlocked } from './spare-sockets.ts'

const LOOPBACK = '127.0.0.1'

/** Each takes a file descriptor. */
const INTERFACES_LIMIT = 128

/** The least time before the sockets are reopened after a failure. */
const RETRY_MS = 5000

/** How systems report that a socket has all the memberships it may have: 20 by default on Linux. */
const SOCKET_FULL: readonly unknown[] = ['ENOBUFS', 'ENOMEM', 'ETOOMANYREFS']

export function joinGroup(options: MulticastOptions, handlers: MulticastHandlers): Multicast {
  let sockets: GroupSockets | undefined
  const refresh = (): boolean => {
    try {
      const before = sockets?.sources ?? []
      const sources = sourceAddresses(options)
      const hasGained = sources.some((source) => !before.includes(source)) || sockets?.hasNewInterface() === true
      if (hasGained || sources.length < before.length || sockets?.needsRetry === true) {
        sockets?.close()
        sockets = new GroupSockets(options.group, sources, handlers)
      }
      return hasGained
    } catch (cause) {
      handlers.failed(cause)
      return false
    }
  }
  refresh()
  return { refresh, send: (datagramFrom) => sockets?.send(datagramFrom), close: () => sockets?.close() }
}

/** One address for each interface to use. Without a network, members of one machine still meet on loopback. */
function sourceAddresses({ scope, host }: MulticastOptions): readonly string[] {
  if (scope === 'machine') return [LOOPBACK]
  if (host !== '0.0.0.0' && host !== '::') return [host]
  const external = Object.values(networkInterfaces()).flatMap(
    (addresses) => addresses?.find(({ family, internal }) => family === 'IPv4' && !internal)?.address ?? [],
  )
  return external.length === 0 ? [LOOPBACK] : [...new Set(external)].slice(0, INTERFACES_LIMIT)
}

/** The sockets for one set of interfaces: a sender on each, and as few receivers as the system allows. */
class GroupSockets {
  readonly sources: readonly string[]
  readonly #group: Address
  readonly #handlers: MulticastHandlers
  readonly #openedAt = performance.now()
  /** Bound: two for each source. */
  readonly #sockets = new Set<Socket>()
  /** By source address. */
  readonly #senders = new Map<string, Socket>()
  /** By source address: the socket that joined the group there, or tried to. */
  readonly #receivers = new Map<string, Socket>()
  #hasFailed = false

  constructor(group: Address, sources: readonly string[], handlers: MulticastHandlers) {
    this.sources = sources
    this.#group = group
    this.#handlers = handlers
    this.#openReceiver(sources)
    for (const source of sources) this.#openSender(source)
  }

  get needsRetry(): boolean {
    return this.#hasFailed && performance.now() - this.#openedAt >= RETRY_MS
  }

  /**
   * Whether a source address has moved to another interface, which may have the same name and MAC address. Node does not
   * list interface indexes, but the system refuses to join twice on one interface.
   */
  hasNewInterface(): boolean {
    return [...this.#receivers].some(([source, socket]) => this.#canJoin(socket, source))
  }

  send(datagramFrom: (source: string) => Uint8Array): void {
    const sent = (cause: Error | null): void => {
      if (cause !== null) this.#failed(withoutMark(cause))
    }
    for (const [source, socket] of this.#senders) {
      if (!isBlocked(socket))
        this.#attempt(() => socket.send(datagramFrom(source), this.#group.port, immediateHost(this.#group.host), sent))
    }
  }

  close(): void {
    for (const socket of this.#sockets) closeSocket(socket)
    this.#sockets.clear()
    this.#senders.clear()
    this.#receivers.clear()
  }

  #openReceiver(sources: readonly string[]): void {
    // Binding the group's address keeps unicast out. Windows does not allow it.
    const host = process.platform === 'win32' ? '0.0.0.0' : this.#group.host
    this.#open({ host, port: this.#group.port }, (socket) => {
      socket.on('message', (bytes, { address, port }) => this.#handlers.datagram({ host: address, port }, bytes))
      for (const [index, source] of sources.entries()) {
        try {
          socket.addMembership(this.#group.host, source)
        } catch (cause) {
          const { code } = cause as NodeJS.ErrnoException
          if (index > 0 && SOCKET_FULL.includes(code)) return this.#openReceiver(sources.slice(index))
          // An alias such as eth0:1 shares the membership of its interface.
          if (code !== 'EADDRINUSE') this.#failed(cause)
        }
        // A runtime that accepts a repeated join would report a new interface at every check.
        if (!this.#canJoin(socket, source)) this.#receivers.set(source, socket)
      }
    })
  }

  /** Tries to join. A full socket counts as success, since the system checks for a repeated join first. */
  #canJoin(socket: Socket, source: string): boolean {
    try {
      socket.addMembership(this.#group.host, source)
      return true
    } catch (cause) {
      return SOCKET_FULL.includes((cause as NodeJS.ErrnoException).code)
    }
  }

  #openSender(source: string): void {
    this.#open({ host: source, port: 0 }, (socket) => {
      socket.setMulticastInterface(source)
      socket.setMulticastTTL(1)
      socket.setMulticastLoopback(true)
      this.#senders.set(source, socket)
    })
  }

  /** Without `exclusive`, the workers of a `node:cluster` would share one socket, and only one would read each datagram. */
  #open({ host, port }: Address, onBound: (socket: Socket) => void): void {
    this.#attempt(() => {
      const socket = createSocket({ type: 'udp4', reuseAddr: port !== 0, lookup: takeAsIs })
      this.#sockets.add(socket)
      socket.on('error', (cause) => this.#failed(cause))
      socket.once('listening', () => this.#attempt(() => onBound(socket)))
      socket.unref()
      socket.bind({ address: immediateHost(host), port, exclusive: true })
    })
  }

  #attempt(action: () => void): void {
    try {
      action()
    } catch (cause) {
      this.#failed(cause)
    }
  }

  #failed(cause: unknown): void {
    this.#hasFailed = true
    this.#handlers.failed(cause)
  }
}

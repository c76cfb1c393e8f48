/** Stands in for libuv's handle of a `net.Server`. */
import { isIPv6, type Server } from 'node:net'
import type { Address } from '../../../src/protocol/types.ts'
import type { TcpConnection } from '../../machine/tcp-connection.ts'
import type { TcpListener } from '../../machine/tcp-listener.ts'
import type { SimulatedNode } from '../answers.ts'
import type { PrivateParts } from '../private-parts.ts'
import { holdWhileClosing } from '../time/immediate.ts'
import { registerServer } from '../tls/negotiation.ts'
import { addressInfo, networkHost } from './addresses.ts'
import { errno, statusOf } from './errors.ts'
import { Handle } from './handle.ts'
import { SocketHandle } from './socket-handle.ts'

const UV_TCP_IPV6ONLY = 1
const UV_TCP_REUSEPORT = 2

export class ServerHandle extends Handle {
  /** Set by Node: makes a socket of a handle, and emits `connection`. */
  onconnection: ((status: number, handle: SocketHandle) => void) | undefined
  readonly #address: Address
  readonly #flags: number
  #listener: TcpListener | undefined

  constructor(node: SimulatedNode, parts: PrivateParts, address: Address, flags: number) {
    super(node, parts)
    this.#address = address
    this.#flags = flags
  }

  listen(backlog: number): number {
    const { process } = this.node.host
    if (process.ended) return errno('EBADF')
    const { host, port } = this.#address
    const options = {
      backlog,
      ipv6Only: (this.#flags & UV_TCP_IPV6ONLY) !== 0,
      reusePort: (this.#flags & UV_TCP_REUSEPORT) !== 0,
    }
    const accept = (connection: TcpConnection): void => this.enter(() => this.#accept(connection))
    return statusOf(() => {
      this.#listener = process.tcp.listen(process, networkHost(host), port, accept, options)
      registerServer(this.#listener, Reflect.get(this, this.parts.owner) as Server)
      this.updateHold()
    })
  }

  close(then?: () => void): void {
    if (this.#listener !== undefined) {
      this.node.onServerClose?.(Reflect.get(this, this.parts.owner) as Server)
      this.node.host.process.tcp.release(this.#listener)
    }
    this.#listener = undefined
    this.updateHold()
    holdWhileClosing(this.node)
    if (then !== undefined) this.defer(then)
  }

  getsockname(into: object): number {
    if (this.#listener === undefined) return errno('EBADF')
    Object.assign(into, addressInfo(this.#listener.address, isIPv6(this.#address.host)))
    return 0
  }

  protected keepsProcessAlive(): boolean {
    return this.hasRef() && this.#listener !== undefined
  }

  #accept(connection: TcpConnection): void {
    const handle = new SocketHandle(this.node, this.parts, { connection, isIPv6: isIPv6(this.#address.host) })
    this.onconnection?.(0, handle)
    if (handle.isOwned && !handle.socket.destroyed) this.node.sockets.add(handle.socket)
  }
}

/** Replaces libuv's UDP handle, and behaves as it does on Linux. Methods return 0 or a negative error number. */
import { AsyncResource } from 'node:async_hooks'
import type dgram from 'node:dgram'
import { isIP, isIPv6 } from 'node:net'
import { type Address, isLoopback } from '../../../src/protocol/types.ts'
import { isWildcard } from '../../machine/bound.ts'
import type { PortListener } from '../../machine/machine.ts'
import { LARGEST_PAYLOAD_BYTES } from '../../process/process.ts'
import type { SimulatedNode } from '../answers.ts'
import { addressInfo, destinationHost, networkHost, sourceHost } from '../tcp/addresses.ts'
import { errno, statusOf } from '../tcp/errors.ts'
import { holdWhileClosing } from '../time/immediate.ts'

const DEFAULT_BUFFER_BYTES = 212_992
const MIN_BUFFER_BYTES = { receive: 2304, send: 4608 } as const
const MAX_BUFFER_BYTES = 8_388_608
/** Roughly what the kernel charges to the receive buffer for a datagram, beyond its payload. */
const DATAGRAM_OVERHEAD_BYTES = 768
const MAX_IPV6_PAYLOAD_BYTES = 65_527
const MAX_INT32 = 0x7fff_ffff
const MAX_TTL = 255
const MULTICAST = /^(?:22[4-9]\.|23\d\.|ff[\da-f]{2}:)/

interface SendRequest {
  oncomplete?(status: number, sentBytes: number): void
}

/** By process. Bound: the sockets that it has bound and not closed. */
const boundHandles = new WeakMap<SimulatedNode, Set<UdpHandle>>()

export class UdpHandle implements PortListener {
  readonly node: SimulatedNode
  readonly isApplication: boolean = true
  readonly sharesPort: boolean
  readonly ipv6Only: boolean
  /** Set by Node. A negative size is an error number. */
  onmessage: ((size: number, handle: UdpHandle, bytes?: Uint8Array, from?: object) => void) | undefined
  readonly #family: 4 | 6
  readonly #resource = new AsyncResource('SIMULATEDUDP')
  readonly #bufferBytes = { receive: DEFAULT_BUFFER_BYTES, send: DEFAULT_BUFFER_BYTES }
  /** Sends that wait while the process is blocked. */
  readonly #queued = { count: 0, bytes: 0 }
  #unreadBytes = 0
  #local: Address | undefined
  /** What it sends from. A socket bound to a broadcast address sends like one on a wildcard. */
  #sourceHost = '0.0.0.0'
  #peer: Address | undefined
  #mayBroadcast = false
  #hasRef = true
  #release: (() => void) | undefined

  constructor(
    node: SimulatedNode,
    { type, reuseAddr, reusePort, ipv6Only }: dgram.SocketOptions & { readonly reusePort?: boolean | undefined },
  ) {
    this.node = node
    this.#family = type === 'udp6' ? 6 : 4
    this.sharesPort = Boolean(reuseAddr) || Boolean(reusePort)
    this.ipv6Only = Boolean(ipv6Only)
  }

  bind(address: string, port: number): number {
    const { machine, ended } = this.node.host.process
    const host = this.#parse(address)
    if (host === undefined) return errno('EINVAL')
    // Ticks that were queued before a crash still run, and must not take a port from the next process.
    if (ended) return errno('EBADF')
    return statusOf(() => {
      this.#local = { host, port: machine.listen(host, port & 0xffff, this) }
      if (!machine.hasBroadcast(host)) this.#sourceHost = host
      handlesOf(this.node).add(this)
      this.#updateHold()
    })
  }

  connect(address: string, port: number): number {
    const peer = this.#destination(address, port)
    if (typeof peer === 'string') return errno(peer)
    this.#peer = peer
    return 0
  }

  disconnect(): number {
    this.#peer = undefined
    return 0
  }

  /** Returns the size plus one if the datagram was sent at once. A connected socket passes no address. */
  send(
    request: SendRequest,
    parts: readonly ArrayBufferView[],
    _count: number,
    port: number,
    address?: string,
  ): number {
    const to = address === undefined ? (this.#peer ?? 'EDESTADDRREQ') : this.#destination(address, port)
    if (typeof to === 'string') return errno(to)
    const bytes = Buffer.concat(parts.map((part) => new Uint8Array(part.buffer, part.byteOffset, part.byteLength)))
    if (bytes.length > (isIPv6(to.host) ? MAX_IPV6_PAYLOAD_BYTES : LARGEST_PAYLOAD_BYTES)) return errno('EMSGSIZE')
    if (!this.node.host.process.standstill.blockage.active) return this.#transmit(to, bytes) || bytes.length + 1
    this.#enqueue(request, to, bytes)
    return 0
  }

  receive(from: Address, bytes: Uint8Array, isBroadcast: boolean = false): void {
    if (this.#peer !== undefined && !this.#isPeer(from)) return
    // Connecting narrows a wildcard to one address of the machine.
    if (this.#peer !== undefined && isBroadcast && isWildcard(this.#local?.host ?? '')) return
    this.#deliver(bytes.length, () =>
      this.onmessage?.(bytes.length, this, Buffer.from(new Uint8Array(bytes).buffer), this.#describe(from)),
    )
  }

  close(): void {
    if (this.#local !== undefined) this.node.host.process.machine.release(this.#local.port, this)
    this.#local = undefined
    boundHandles.get(this.node)?.delete(this)
    this.#updateHold()
    holdWhileClosing(this.node)
  }

  /** Node receives exactly while the socket is bound. */
  recvStart(): void {}

  recvStop(): void {}

  getsockname(into: object): number {
    if (this.#local === undefined) return errno('EBADF')
    const { host, port } = this.#local
    const peer = isWildcard(host) ? this.#peer?.host : undefined
    const source = peer === undefined ? host : (this.#broadcastSource(peer) ?? sourceHost(this.node.host.process, peer))
    Object.assign(into, this.#describe({ host: source, port }))
    return 0
  }

  getpeername(into: object): number {
    if (this.#peer === undefined) return errno('ENOTCONN')
    Object.assign(into, this.#describe(this.#peer))
    return 0
  }

  /** Gets the size if `size` is 0. On failure, fills in `error` and returns undefined. */
  bufferSize(size: number, isReceive: boolean, error: object): number | undefined {
    if (this.#local === undefined || size > MAX_INT32) {
      const [code, message] =
        this.#local === undefined ? ['EBADF', 'bad file descriptor'] : ['EINVAL', 'invalid argument']
      Object.assign(error, {
        errno: errno(code),
        code,
        message,
        syscall: `uv_${isReceive ? 'recv' : 'send'}_buffer_size`,
      })
      return undefined
    }
    const direction = isReceive ? 'receive' : 'send'
    // Linux doubles the request to allow for its bookkeeping.
    if (size > 0)
      this.#bufferBytes[direction] = Math.min(Math.max(2 * size, MIN_BUFFER_BYTES[direction]), MAX_BUFFER_BYTES)
    return this.#bufferBytes[direction]
  }

  getSendQueueSize(): number {
    return this.#queued.bytes
  }

  getSendQueueCount(): number {
    return this.#queued.count
  }

  setBroadcast(enabled: number): number {
    if (this.#local === undefined) return errno('EBADF')
    this.#mayBroadcast = enabled !== 0
    return 0
  }

  setTTL(ttl: number): number {
    return this.#setOption(ttl >= 1 && ttl <= MAX_TTL)
  }

  setMulticastTTL(ttl: number): number {
    return this.#setOption(ttl >= -1 && ttl <= MAX_TTL)
  }

  setMulticastLoopback(): number {
    return this.#setOption(true)
  }

  ref(): void {
    this.#hasRef = true
    this.#updateHold()
  }

  unref(): void {
    this.#hasRef = false
    this.#updateHold()
  }

  #updateHold(): void {
    const previous = this.#release
    this.#release = this.#hasRef && this.#local !== undefined ? this.node.hold() : undefined
    previous?.()
  }

  /** For options that have no effect on a network without hops or multicast. */
  #setOption(isValid: boolean): number {
    if (!isValid) return errno('EINVAL')
    return this.#local === undefined ? errno('EBADF') : 0
  }

  #enqueue(request: SendRequest, to: Address, bytes: Uint8Array): void {
    const release = this.node.hold()
    this.#queued.count++
    this.#queued.bytes += bytes.length
    this.node.host.process.waits(() =>
      this.#enter(() => {
        release()
        this.#queued.count--
        this.#queued.bytes -= bytes.length
        const status = this.#transmit(to, bytes)
        request.oncomplete?.(status, bytes.length)
      }),
    )
  }

  #transmit(to: Address, bytes: Uint8Array): number {
    if (this.#local === undefined) return errno('ECANCELED')
    const { machine, network } = this.node.host.process
    const refused = (): void => {
      if (this.#isPeer(to)) this.#deliver(0, () => this.onmessage?.(errno('ECONNREFUSED'), this))
    }
    const from = { host: this.#sourceHost, port: this.#local.port }
    const failure = network.sendOrBroadcast(machine, from, to, bytes, this.#peer && refused)
    return failure === undefined ? 0 : errno(failure)
  }

  /** Calls `read` as soon as the process runs, unless the receive buffer is full. */
  #deliver(size: number, read: () => void): void {
    if (this.#unreadBytes >= this.#bufferBytes.receive) return
    const charge = size + DATAGRAM_OVERHEAD_BYTES
    this.#unreadBytes += charge
    this.node.host.process.hear(() =>
      this.#enter(() => {
        this.#unreadBytes -= charge
        if (this.#local !== undefined) read()
      }),
    )
  }

  #enter(callback: () => void): void {
    this.node.host.call(() => this.#resource.runInAsyncScope(() => this.node.runCallback(callback)))
  }

  #isPeer({ host, port }: Address): boolean {
    return host === this.#peer?.host && port === this.#peer.port
  }

  /** Returns an error code if the socket cannot send there. */
  #destination(address: string, port: number): Address | string {
    const parsed = this.#parse(address)
    if (parsed === undefined) return 'EINVAL'
    const host = destinationHost(parsed)
    const { machine } = this.node.host.process
    const via = this.#broadcastSource(host)
    const hasRoute = isLoopback(via ?? host) || machine.addresses.some((own) => isIP(own.host) === isIP(host))
    if (!hasRoute || (this.ipv6Only && !isIPv6(host))) return 'ENETUNREACH'
    const staysLocal = via === undefined ? machine.has(host) : isLoopback(via)
    if (isLoopback(this.#sourceHost) && !staysLocal) return 'EINVAL'
    return via === undefined || this.#mayBroadcast ? { host, port } : 'EACCES'
  }

  /** Undefined unless `to` is a broadcast address for this socket. */
  #broadcastSource(to: string): string | undefined {
    const { machine, network } = this.node.host.process
    return network.broadcastSource(machine, this.#sourceHost, to)
  }

  /** The address as the simulated network spells it; undefined if it is not of the socket's family. */
  #parse(address: string): string | undefined {
    if (isIP(address) !== this.#family) return undefined
    const host = networkHost(address)
    if (MULTICAST.test(host)) this.node.host.refuse('UDP multicast', 'send to each host')
    return host
  }

  #describe(address: Address): object {
    return addressInfo(address, this.#family === 6)
  }
}

function handlesOf(node: SimulatedNode): Set<UdpHandle> {
  return boundHandles.getOrInsertComputed(node, () => {
    const handles = new Set<UdpHandle>()
    node.host.process.whenEnded(() => {
      for (const handle of handles) handle.close()
    })
    return handles
  })
}

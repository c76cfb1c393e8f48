/**
 * `autoSelectFamily` for a name with several addresses: tries one after the other, alternating between the families. Node's own
 * implementation cannot be used, since it makes a real handle and a real timer for each attempt.
 */
import type { LookupAddress } from 'node:dns'
import net from 'node:net'
import { lookupOf } from '../dns/own-lookup.ts'
import { mainGlobal } from '../realms.ts'
import { Timeout } from '../time/timeout.ts'
import { addressError, errno } from './errors.ts'
import type { SocketHandle } from './socket-handle.ts'

const MIN_ATTEMPT_MS = 10

/** The same options, with a lookup that takes over from Node when it finds several addresses. */
export function withAutoSelect(handle: SocketHandle, options: net.TcpSocketConnectOpts): net.TcpSocketConnectOpts {
  const original = options.lookup ?? lookupOf(handle.node)
  if (typeof original !== 'function') return options
  const { socket } = handle
  const lookup: net.LookupFunction = (host, lookupOptions, done) => {
    original(host, lookupOptions, (error, found, family) => {
      if (error || lookupOptions.all !== true || !Array.isArray(found)) return done(error, found, family)
      const addresses = interleaved(found)
      if (addresses.length < 2) return done(error, found, family)
      for (const each of found) if (socket.connecting) socket.emit('lookup', error, each.address, each.family, host)
      if (socket.connecting) new Attempts(handle, options, addresses).start()
    })
  }
  return Object.create(options, { lookup: { value: lookup } }) as net.TcpSocketConnectOpts
}

/** The distinct valid addresses, starting with the family of the first. */
function interleaved(found: readonly LookupAddress[]): LookupAddress[] {
  const valid = found.filter(({ address, family }) => net.isIP(address) !== 0 && (family === 4 || family === 6))
  const distinct = [...new Map(valid.map((each) => [each.address, each])).values()]
  const preferred = distinct.filter(({ family }) => family === distinct[0]?.family)
  const others = distinct.filter((each) => !preferred.includes(each))
  return distinct.flatMap((_, index) => [preferred[index], others[index]]).filter((each) => each !== undefined)
}

class Attempts {
  readonly #handle: SocketHandle
  readonly #port: number
  readonly #localPort: number
  readonly #timeoutMs: number
  readonly #remaining: LookupAddress[]
  readonly #errors: NodeJS.ErrnoException[] = []
  #timer: Timeout | undefined

  constructor(handle: SocketHandle, options: net.TcpSocketConnectOpts, addresses: LookupAddress[]) {
    this.#handle = handle
    // The port may be given as a string.
    this.#port = Math.trunc(options.port)
    this.#localPort = options.localPort ?? 0
    this.#timeoutMs = Math.max(
      MIN_ATTEMPT_MS,
      options.autoSelectFamilyAttemptTimeout ?? net.getDefaultAutoSelectFamilyAttemptTimeout(),
    )
    this.#remaining = addresses
  }

  start(): void {
    Object.assign(this.#handle.socket, { autoSelectFamilyAttemptedAddresses: [] })._unrefTimer()
    this.#next()
  }

  /** False once the socket is destroyed, which any listener may do. */
  get #isWanted(): boolean {
    const { socket } = this.#handle
    return socket.connecting && socket._handle === this.#handle
  }

  #next(error?: Error): void {
    if (!this.#isWanted) return
    if (error !== undefined) this.#errors.push(error)
    this.#handle.disconnect()
    const target = this.#remaining.shift()
    if (target !== undefined) return this.#attempt(target)
    this.#handle.socket.destroy(
      Object.assign(new mainGlobal.AggregateError(this.#errors), { code: this.#errors[0]?.code }),
    )
  }

  #attempt(target: LookupAddress): void {
    const { address, family } = target
    const { socket, node } = this.#handle
    const bindError = this.#bind(family)
    if (bindError !== undefined) return this.#next(bindError)
    if (socket.blockList?.check(address, family === 6 ? 'ipv6' : 'ipv4') === true) {
      return this.#fail(
        target,
        Object.assign(new Error(`IP(${address}) is blocked by net.BlockList`), { code: 'ERR_IP_BLOCKED' }),
      )
    }
    socket.emit('connectionAttempt', address, this.#port, family)
    if (!this.#isWanted) return
    socket.autoSelectFamilyAttemptedAddresses.push(`${address}:${this.#port}`)
    const status = this.#handle.connect({ oncomplete: (result) => this.#complete(target, result) }, address, this.#port)
    if (status !== 0) this.#complete(target, status)
    else if (this.#remaining.length > 0)
      this.#timer = new Timeout(node, () => this.#timeOut(target), this.#timeoutMs).unref()
  }

  #bind(family: number): Error | undefined {
    const port = this.#localPort
    if (port === 0) return undefined
    const host = family === 6 ? '::' : '0.0.0.0'
    const status = family === 6 ? this.#handle.bind6(host, port) : this.#handle.bind(host, port)
    return status === 0 ? undefined : addressError('bind', status, { host, port })
  }

  #timeOut({ address, family }: LookupAddress): void {
    if (!this.#isWanted) return
    this.#handle.socket.emit('connectionAttemptTimeout', address, this.#port, family)
    this.#next(addressError('connect', errno('ETIMEDOUT'), { host: address, port: this.#port }))
  }

  #fail({ address, family }: LookupAddress, error: Error): void {
    this.#handle.socket.emit('connectionAttemptFailed', address, this.#port, family, error)
    this.#next(error)
  }

  #complete(target: LookupAddress, status: number): void {
    this.#timer?.close()
    if (status !== 0)
      return this.#fail(target, addressError('connect', status, { host: target.address, port: this.#port }))
    const { socket, parts } = this.#handle
    Object.assign(socket, { connecting: false, _sockname: null })._unrefTimer()
    this.#handle.setNoDelay(Reflect.get(socket, parts.noDelay) === true)
    this.#handle.setKeepAlive(
      Reflect.get(socket, parts.keepAlive) === true,
      Number(Reflect.get(socket, parts.keepAliveDelay)),
    )
    socket.emit('connect')
    socket.emit('ready')
    if (!socket.isPaused()) socket.read(0)
  }
}

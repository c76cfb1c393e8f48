/** One end of a TLS connection. It holds back the application's data until the ends agree, and then passes it on unchanged. */
import type net from 'node:net'
import type { TcpConnection } from '../../machine/tcp-connection.ts'
import { streamError } from '../tcp/errors.ts'
import { handshakeError, type Reason, writeError } from './errors.ts'
import {
  type Agreement,
  HTTP1,
  inferProtocol,
  type Negotiation,
  negotiationAt,
  protocolsAt,
  selectProtocol,
} from './negotiation.ts'

/** What a session needs of its socket's handle. */
interface Carrier {
  readonly socket: net.Socket
  readonly connection: TcpConnection | undefined
  readonly tls: TlsSession | undefined
  defer(then: () => void): void
}

type FailWrite = (error: Error) => void

export interface SessionOptions {
  readonly isServer: boolean
  /** For ALPN. */
  readonly protocols: readonly string[]
  /** The plain socket that this one wraps, if any. */
  readonly transport: net.Socket | undefined
  onSecure(): void
  onError(error: Error): void
}

export class TlsSession {
  protocol: string | false = false
  servername: string | false = false
  /** Whether this client takes HTTP/1.1 even from a server that prefers HTTP/2. */
  prefersHttp1: boolean = false
  readonly #handle: Carrier
  readonly #options: SessionOptions
  /** That with an HTTPS proxy, through which this one is tunnelled. */
  readonly #outer: TlsSession | undefined
  /** Whether the connection had another use before, as with STARTTLS or CONNECT. */
  readonly #isUpgrade: boolean
  #phase: 'idle' | 'negotiating' | 'secure' | 'closed' = 'idle'
  #outcome: Agreement | Reason | undefined
  /** Of a server. */
  #negotiation: Negotiation | undefined
  /** A stream has one write in progress at a time. */
  #heldWrite: { readonly resume: () => void; readonly done: FailWrite } | undefined

  constructor(handle: Carrier, options: SessionOptions) {
    this.#handle = handle
    this.#options = options
    this.#outer = handle.tls
    const { bytesWritten = 0, bytesRead = 0, readableLength = 0 } = options.transport ?? {}
    this.#isUpgrade = bytesWritten > 0 || bytesRead > readableLength
  }

  /** Begins the negotiation, unless it has begun. */
  start(): void {
    if (this.#phase !== 'idle') return
    this.#phase = 'negotiating'
    if (this.#options.isServer) this.#accept()
    else this.#conclude(this.#offer())
  }

  /** Returns whether a write must wait. It is then either resumed or failed. */
  holdsWrite(resume: () => void, done: FailWrite): boolean {
    this.start()
    if (this.#phase !== 'negotiating') return false
    this.#heldWrite = { resume, done }
    return true
  }

  /** Data ends the negotiation. Returns whether the application may have it. */
  admits(bytes: Buffer): boolean {
    this.start()
    if (this.#negotiation?.client === 'plaintext' && !this.#isUpgrade) this.#fail('http request')
    if (this.#phase === 'negotiating') {
      this.#finish(this.#outcome ?? { protocol: inferProtocol(this.#options.protocols, bytes), servername: false })
    }
    return this.#phase === 'secure'
  }

  close(): void {
    const write = this.#heldWrite
    this.#phase = 'closed'
    this.#heldWrite = undefined
    if (write !== undefined) this.#handle.defer(() => write.done(streamError('write', 'ECANCELED')))
    this.#options.transport?.destroy()
    this.#outer?.close()
  }

  #offer(): Agreement | Reason {
    const serverEnd = this.#handle.connection?.peer
    // In a tunnel, the other end's session is that of the proxy.
    const negotiation = negotiationAt(this.#outer === undefined ? serverEnd : undefined)
    const served = negotiation.server?.protocols ?? (this.#isUpgrade ? undefined : protocolsAt(serverEnd))
    if (served === 'plaintext') return 'wrong version number'
    const takesHttp1 = this.prefersHttp1 && served?.includes(HTTP1) === true
    const protocol = takesHttp1 ? HTTP1 : selectProtocol(this.#options.protocols, served)
    if (protocol === undefined) {
      negotiation.client = 'rejected'
      return 'tlsv1 alert no application protocol'
    }
    const agreement = { protocol, servername: this.servername }
    negotiation.client = agreement
    negotiation.server?.onClient()
    return agreement
  }

  #accept(): void {
    const { protocols } = this.#options
    const negotiation = negotiationAt(this.#handle.connection)
    const onClient = (): void => {
      if (typeof negotiation.client === 'object') this.#conclude(negotiation.client)
    }
    this.#negotiation = negotiation
    negotiation.server = { protocols, onClient }
    // A client behind a proxy may be waiting for a greeting. With ALPN, its first bytes are needed to tell the protocol.
    const mayGreet = negotiation.client === undefined && protocols.length === 0 && !this.#isUpgrade
    if (mayGreet) this.#conclude({ protocol: false, servername: false })
    else onClient()
  }

  #conclude(outcome: Agreement | Reason): void {
    this.#outcome = outcome
    this.#handle.defer(() => this.#finish(outcome))
  }

  #finish(outcome: Agreement | Reason): void {
    if (this.#phase !== 'negotiating') return
    if (typeof outcome === 'string') return this.#fail(outcome)
    this.#phase = 'secure'
    this.protocol = outcome.protocol
    this.servername = outcome.servername
    this.#options.onSecure()
    const write = this.#heldWrite
    this.#heldWrite = undefined
    write?.resume()
  }

  #fail(reason: Reason): void {
    const write = this.#heldWrite
    const wasSecure = this.#phase === 'secure'
    this.#phase = 'closed'
    this.#heldWrite = undefined
    // A real server would never have got this socket, so it need not expect an error on it.
    if (wasSecure) this.#handle.socket.destroy()
    else if (write === undefined) this.#options.onError(handshakeError(reason))
    else write.done(writeError(reason))
  }
}

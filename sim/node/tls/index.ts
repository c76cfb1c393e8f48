/**
 * TLS between simulated hosts is plain TCP, since OpenSSL's random bytes follow no seed and a stand-in for a public API has no valid
 * certificate. Sockets and servers are Node's own. Where Node would wrap a socket's handle in OpenSSL's, the simulated handle stays, and
 * gains the methods that Node calls on the wrapper.
 */
import { PassThrough } from 'node:stream'
import tls from 'node:tls'
import { runHandler } from '../../service/owner.ts'
import { answer } from '../answers.ts'
import type { PrivateParts, PrivateSocket } from '../private-parts.ts'
import { SocketHandle } from '../tcp/socket-handle.ts'
import {
  checkClientOptions,
  checkServerOptions,
  type HandshakeOptions,
  patchCertificates,
  skipIdentityCheck,
} from './certificates.ts'
import { decodeProtocols } from './negotiation.ts'
import { refuseTls, requireTlsParts } from './private-parts.ts'
import { TlsSession } from './session.ts'

interface SecureSocket extends PrivateSocket {
  readonly _tlsOptions: HandshakeOptions & { readonly isServer?: boolean; readonly ALPNProtocols?: Buffer }
}

/** Node sets these on the handle. */
interface HandshakeCallbacks {
  onhandshakedone(): void
  onerror(error: Error): void
}

const VERSION = 'TLSv1.3'
const CIPHER = 'TLS_AES_256_GCM_SHA384'

/** The wrapper's methods that have nothing to do, or nothing to return. */
const EMPTY_METHODS = `destroySSL enableCertCb enableKeylogCallback enableSessionCallbacks enableTrace getCertificate
  getPeerCertificate getPeerX509Certificate getSession getTLSTicket getX509Certificate requestOCSP setALPNProtocols setKeyCert
  setSession setVerifyMode verifyError writesIssuedByPrevListenerDone`.split(/\s+/)

const CONSTANT_METHODS = {
  ...Object.fromEntries(EMPTY_METHODS.map((name) => [name, () => {}])),
  getCipher: () => ({ name: CIPHER, standardName: CIPHER, version: VERSION }),
  getEphemeralKeyInfo: () => ({}),
  getProtocol: () => VERSION,
  getSharedSigalgs: () => [],
  isSessionReused: () => false,
  setMaxSendFragment: () => 1,
}

export function patchTls(parts: PrivateParts): void {
  const { prototype } = tls.TLSSocket
  patchCertificates()
  answer<SecureSocket, [PrivateSocket | null]>(prototype, '_wrapHandle', (node, given, socket, original) => {
    const transport = given[0] ?? undefined
    const options = socket._tlsOptions
    const handle = transport === undefined ? new SocketHandle(node, parts) : transport._handle
    if (!(handle instanceof SocketHandle)) {
      // Loading `got` wraps a PassThrough, only to obtain an internal class of Node. That socket never reaches a peer.
      const isProbe = Reflect.get(Object(transport), 'stream') instanceof PassThrough && !options.isServer
      if (isProbe) return runHandler(() => original(...given))
      return node.host.refuse(
        'TLS over a stream that is no TCP connection',
        'pass a socket of net.connect(), or turn off TLS',
      )
    }
    requireTlsParts(node)
    if (options.isServer) checkServerOptions(node, options)
    else checkClientOptions(node, options)
    return secure(handle, socket, transport)
  })
  answer<SecureSocket, [PrivateSocket | undefined]>(prototype, '_init', (node, given, socket, original) => {
    try {
      original(...given)
    } catch (error) {
      // Node's errors for wrong options have a code. This one has called a method that the simulated handle lacks.
      if (error instanceof TypeError && !('code' in error)) refuseTls(node, error)
      throw error
    }
    const [transport] = given
    const handle = socket._handle
    if (!(handle instanceof SocketHandle)) return
    if (socket._tlsOptions.isServer) handle.tls?.start()
    if (transport?.connecting !== true) return
    // Node reports the connection to the handle's owner, and expects that to be the socket that asked for it.
    Reflect.set(handle, parts.owner, transport)
    transport.prependOnceListener('connect', () => Reflect.set(handle, parts.owner, socket))
  })
}

/** Keeps a client on HTTP/1.1 if its server speaks that. */
export function preferHttp1(socket: tls.TLSSocket): tls.TLSSocket {
  const handle: unknown = Reflect.get(socket, '_handle')
  if (handle instanceof SocketHandle && handle.tls !== undefined) handle.tls.prefersHttp1 = true
  return socket
}

function secure(handle: SocketHandle, socket: SecureSocket, transport: PrivateSocket | undefined): SocketHandle {
  const callbacks = handle as SocketHandle & HandshakeCallbacks
  const session = new TlsSession(handle, {
    isServer: Boolean(socket._tlsOptions.isServer),
    protocols: decodeProtocols(socket._tlsOptions.ALPNProtocols ?? undefined),
    transport,
    onSecure: () => {
      skipIdentityCheck(socket)
      callbacks.onhandshakedone()
    },
    onError: (error) => callbacks.onerror(error),
  })
  const { sockets } = handle.node
  handle.tls = session
  if (handle.requests !== undefined) handle.requests.scheme = 'https'
  sockets.add(socket)
  transport?.on('close', () => {
    sockets.delete(transport)
    sockets.delete(socket.destroy())
  })
  return Object.assign(handle, CONSTANT_METHODS, {
    start: () => session.start(),
    getALPNNegotiatedProtocol: () => session.protocol,
    getServername: () => session.servername,
    setServername: (name: string) => void (session.servername = name),
  })
}

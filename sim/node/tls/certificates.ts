/** Simulated TLS has no certificates and no keys. What needs them is refused, and a check that is skipped gives a warning. */
import tls from 'node:tls'
import { callingPackages, isCalledThrough } from '../../service/guard/caller.ts'
import { warnOutside } from '../../service/guard/warn.ts'
import { answer, type SimulatedNode } from '../answers.ts'
import { findSymbol } from '../private-state.ts'
import { CONNECT_OPTIONS, requireTlsParts } from './private-parts.ts'

/** Those of a socket. A server has them as properties. */
export type HandshakeOptions = Partial<
  Record<'requestCert' | 'cert' | 'pfx' | 'pskCallback' | 'ALPNCallback' | 'SNICallback' | 'server', unknown>
> & { readonly secureContext?: tls.SecureContext }

const CLIENT_CERTIFICATE = 'a TLS client certificate'
const NO_CERTIFICATES = 'simulated TLS has no certificates. Test that check on real sockets'

export function patchCertificates(): void {
  // Before Node parses the certificate, which in a test may be a placeholder.
  answer<unknown, unknown[]>(tls, 'connect', (node, given, _, original) => {
    requireTlsParts(node)
    for (const each of given) checkClientOptions(node, Object(each) as HandshakeOptions)
    return original(...given)
  })
  answer<HandshakeOptions, unknown[]>(tls.Server.prototype, 'listen', (node, given, server, original) => {
    requireTlsParts(node)
    checkServerOptions(node, server)
    return original(...given)
  })
  for (const name of ['renegotiate', 'exportKeyingMaterial', 'getFinished', 'getPeerFinished']) {
    answer(tls.TLSSocket.prototype, name, ({ host }) =>
      host.refuse(`the TLS handshake, in ${name}()`, 'turn off renegotiation and channel binding in simulations'),
    )
  }
  for (const name of ['getPeerCertificate', 'getPeerX509Certificate']) {
    answer(tls.TLSSocket.prototype, name, (_, given, __, original) => {
      // Node and packages such as grpc-js ask on every connection, and do without.
      const isApplication = !isCalledThrough(/^node:.*tls/) && callingPackages().length === 0
      if (isApplication) warnOutside(`${name}()`, `finds nothing: ${NO_CERTIFICATES}`)
      return original(...given)
    })
  }
}

export function checkClientOptions(node: SimulatedNode, options: HandshakeOptions): void {
  const context = options.secureContext?.context as { getCertificate?(): Buffer | null } | null | undefined
  if (options.cert || options.pfx || context?.getCertificate?.()) {
    node.host.refuse(CLIENT_CERTIFICATE, 'connect without cert, key and pfx in simulations')
  }
  refusePresharedKey(node, options)
}

export function checkServerOptions(node: SimulatedNode, options: HandshakeOptions): void {
  if (options.requestCert) node.host.refuse(CLIENT_CERTIFICATE, 'turn off requestCert in simulations')
  if (options.ALPNCallback) node.host.refuse('the TLS option ALPNCallback', 'list the protocols in ALPNProtocols')
  refusePresharedKey(node, options)
  if (sniCallbackOf(options))
    warnOutside('the option SNICallback', `is never called, so every name is accepted: ${NO_CERTIFICATES}`)
}

/** A server without such a callback gives Node's own to its sockets. */
function sniCallbackOf(options: HandshakeOptions): unknown {
  const server = options.server ?? options
  return server instanceof tls.Server
    ? Reflect.get(server, findSymbol(server, 'snicallback') ?? 'SNICallback')
    : options.SNICallback
}

function refusePresharedKey({ host }: SimulatedNode, { pskCallback }: HandshakeOptions): void {
  if (pskCallback) host.refuse('a TLS pre-shared key', 'leave out pskCallback in simulations')
}

/** Makes a client accept its server under any name. */
export function skipIdentityCheck(socket: object): void {
  const key = findSymbol(socket, CONNECT_OPTIONS)
  if (key === undefined) return
  const options = Reflect.get(socket, key) as tls.ConnectionOptions
  if (options.checkServerIdentity !== tls.checkServerIdentity && options.rejectUnauthorized !== false) {
    warnOutside('the option checkServerIdentity', `is never called: ${NO_CERTIFICATES}`)
  }
  options.checkServerIdentity = () => undefined
}

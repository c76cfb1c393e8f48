/**
 * What simulated TLS needs of Node that no documentation promises. It is checked at the first use, since a missing part would
 * otherwise look like a failed connection, which a service may tolerate.
 */
import { PassThrough } from 'node:stream'
import tls from 'node:tls'
import { causeText } from '../../../src/input/thrown.ts'
import { runHandler } from '../../service/owner.ts'
import type { SimulatedNode } from '../answers.ts'
import { findSymbol } from '../private-state.ts'
import { TESTED_VERSIONS } from '../versions.ts'

/** The symbol under which a client has the options of `tls.connect()`. */
export const CONNECT_OPTIONS = 'connect-options'

const SOCKET_METHODS = ['_wrapHandle', '_init']
/** Those that an ordinary connection uses. */
const HANDLE_METHODS = `destroySSL getALPNNegotiatedProtocol getPeerCertificate getServername isSessionReused onerror
  onhandshakedone setALPNProtocols setServername setVerifyMode start verifyError`.split(/\s+/)

let isChecked = false

/** Fails the run if something is missing. */
export function requireTlsParts(node: SimulatedNode): void {
  try {
    if (!isChecked) runHandler(checkSample)
    isChecked = true
  } catch (error) {
    refuseTls(node, error)
  }
}

export function refuseTls({ host }: SimulatedNode, cause: unknown): never {
  return host.refuse(
    'TLS',
    `the internals of Node ${process.version} differ (${causeText(cause)}), so use ${TESTED_VERSIONS}, or turn off TLS`,
  )
}

function checkSample(): void {
  requireMethods(tls.TLSSocket.prototype, SOCKET_METHODS)
  // An empty list of authorities saves loading Node's own.
  const socket = tls.connect({ socket: new PassThrough(), ca: [] }).on('error', () => {})
  try {
    if (!('isServer' in Object(Reflect.get(socket, '_tlsOptions'))))
      throw new Error('the property _tlsOptions is missing')
    if (findSymbol(socket, CONNECT_OPTIONS) === undefined) throw new Error(`the symbol ${CONNECT_OPTIONS} is missing`)
    requireMethods(Object(Reflect.get(socket, '_handle')) as object, HANDLE_METHODS)
  } finally {
    socket.destroy()
  }
}

function requireMethods(holder: object, names: readonly string[]): void {
  const missing = names.find((name) => typeof Reflect.get(holder, name) !== 'function')
  if (missing !== undefined) throw new Error(`the method ${missing} is missing`)
}

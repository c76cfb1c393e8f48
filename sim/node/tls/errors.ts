/** The ways in which a simulated handshake fails, with the codes that Node gives to OpenSSL's errors. */
import { mainGlobal } from '../realms.ts'
import { streamError } from '../tcp/errors.ts'

const EXPLANATIONS = {
  'wrong version number': 'the server speaks HTTP without TLS',
  'http request': 'the client does not use TLS',
  'tlsv1 alert no application protocol': "the server speaks none of the client's ALPN protocols",
} as const

export type Reason = keyof typeof EXPLANATIONS

export function handshakeError(reason: Reason): Error {
  const code = `ERR_SSL_${reason.toUpperCase().replaceAll(' ', '_')}`
  return Object.assign(new mainGlobal.Error(describe(reason)), { library: 'SSL routines', reason, code })
}

/** For a write that was waiting for the handshake. */
export function writeError(reason: Reason): Error {
  return Object.assign(streamError('write', 'EPROTO'), { message: `write EPROTO ${describe(reason)}` })
}

function describe(reason: Reason): string {
  return `SSL routines: ${reason} (${EXPLANATIONS[reason]})`
}

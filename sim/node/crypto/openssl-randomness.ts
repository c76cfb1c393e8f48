/**
 * OpenSSL has a random generator of its own, which cannot be seeded. Operations that draw from it work, and a run still repeats as long
 * as their results do not affect it. Each leaves a line in the trace, so that a comparison of two runs can name it as the cause.
 */
import crypto, { type KeyObject } from 'node:crypto'
import { SUBTLE } from '../../service/guard/apis.ts'
import { warnOutside } from '../../service/guard/warn.ts'
import { UNSEEDED } from '../../simulation/twice.ts'
import { answer } from '../answers.ts'

/** Names the operation if a call with these arguments draws from OpenSSL's generator. */
type Classify = (given: readonly unknown[]) => string | undefined

const RANDOMIZED_ALGORITHMS = /^(?:ECDSA|RSA-PSS|RSA-OAEP|ML-DSA)/
const SECRET_KEY_ALGORITHMS = /^(?:AES|HMAC|KMAC|CHACHA)/

const KEY_PAIR = 'key pair generation'
const ECDH_KEY_PAIR = `ECDH ${KEY_PAIR}`
const DH_KEY_PAIR = `DH ${KEY_PAIR}`
/** These also warn, since a public key usually reaches the wire or becomes an ID. */
const WARNED: ReadonlySet<string | undefined> = new Set([KEY_PAIR, ECDH_KEY_PAIR, DH_KEY_PAIR])

const OPERATIONS: readonly (readonly [holder: object, names: readonly string[], classify: Classify])[] = [
  [crypto, ['generateKeyPair', 'generateKeyPairSync'], () => KEY_PAIR],
  [crypto, ['generatePrime', 'generatePrimeSync'], () => 'prime generation'],
  [crypto, ['createDiffieHellman'], ([size]) => (typeof size === 'number' ? 'prime generation' : undefined)],
  [crypto, ['encapsulate'], () => 'key encapsulation'],
  [crypto, ['publicEncrypt'], ([key]) => encryptionWith(key)],
  [crypto, ['sign'], ([, , key]) => signatureWith(key)],
  [crypto.Sign.prototype, ['sign'], ([key]) => signatureWith(key)],
  [crypto.ECDH.prototype, ['generateKeys'], () => ECDH_KEY_PAIR],
  [crypto.DiffieHellman.prototype, ['generateKeys'], () => DH_KEY_PAIR],
  [crypto.DiffieHellmanGroup.prototype, ['generateKeys'], () => DH_KEY_PAIR],
  [SUBTLE, ['generateKey'], ([algorithm]) => (SECRET_KEY_ALGORITHMS.test(nameOf(algorithm)) ? undefined : KEY_PAIR)],
  [SUBTLE, ['sign', 'encrypt'], ([algorithm]) => RANDOMIZED_ALGORITHMS.exec(nameOf(algorithm))?.[0]],
  [SUBTLE, ['wrapKey'], ([, , , algorithm]) => RANDOMIZED_ALGORITHMS.exec(nameOf(algorithm))?.[0]],
  [SUBTLE, ['encapsulateBits', 'encapsulateKey'], () => 'key encapsulation'],
]

export function traceOpenSslRandomness(): void {
  for (const [holder, names, classify] of OPERATIONS) {
    for (const name of names) {
      answer(holder, name, ({ host }, given, _, original) => {
        const result = original(...given)
        const operation = classify(given)
        if (operation !== undefined) host.process.did(`${UNSEEDED} ${operation}`)
        if (WARNED.has(operation))
          warnOutside(
            `${KEY_PAIR} (${name})`,
            'draws real random bytes, so the run may not repeat. Use fixed keys in simulations',
          )
        return result
      })
    }
  }
}

function nameOf(algorithm: unknown): string {
  return String(typeof algorithm === 'string' ? algorithm : Object(algorithm).name).toUpperCase()
}

function encryptionWith(key: unknown): string | undefined {
  const { padding } = Object(key) as crypto.SigningOptions
  if (padding === crypto.constants.RSA_NO_PADDING) return undefined
  return padding === crypto.constants.RSA_PKCS1_PADDING ? 'RSA PKCS #1 encryption' : 'RSA-OAEP'
}

function signatureWith(key: unknown): string | undefined {
  const { padding } = Object(key) as crypto.SigningOptions
  const type = keyTypeOf(key)
  if (type === 'RSA') return padding === crypto.constants.RSA_PKCS1_PSS_PADDING ? 'RSA-PSS' : undefined
  if (type === 'ED25519' || type === 'ED448') return undefined
  return type === 'EC' ? 'ECDSA' : type
}

function keyTypeOf(input: unknown): string | undefined {
  const { key = input } = Object(input) as { readonly key?: unknown }
  const { algorithm } = Object(key) as { readonly algorithm?: object }
  if (algorithm !== undefined) return nameOf(algorithm).replace(/^RSA.*/, 'RSA')
  try {
    const parsed: KeyObject =
      key instanceof crypto.KeyObject ? key : crypto.createPrivateKey(input as crypto.PrivateKeyInput)
    return parsed.asymmetricKeyType?.toUpperCase()
  } catch {
    // The signing call reports an invalid key to its own callback.
    return undefined
  }
}

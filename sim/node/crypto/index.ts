/** `node:crypto` and Web Crypto on simulated hosts. Node does the computing; secret keys come from the seed. */
import crypto, { type KeyObject, type webcrypto } from 'node:crypto'
import { runHandler } from '../../service/owner.ts'
import { SUBTLE, SUBTLE_METHODS } from '../../service/guard/apis.ts'
import { answer, type SimulatedNode } from '../answers.ts'
import { traceOpenSslRandomness } from './openssl-randomness.ts'
import { fill } from './randomness.ts'
import { type Callback, computeCallingBack, computePromised } from '../thread-pool.ts'

/** These use the thread pool when they are given a callback. */
const JOBS = [
  'argon2',
  'checkPrime',
  'decapsulate',
  'diffieHellman',
  'encapsulate',
  'generateKey',
  'generateKeyPair',
  'generatePrime',
  'hkdf',
  'pbkdf2',
  'scrypt',
  'sign',
  'verify',
]

export function patchCryptography(): void {
  for (const name of JOBS) {
    answer(crypto, `${name}Sync`, (_, given, __, original) => runHandler(() => original(...given)))
    answer(crypto, name, (node, given, _, original) => {
      const done = given.at(-1)
      if (typeof done !== 'function') return runHandler(() => original(...given))
      return computeCallingBack(node, (finished) => original(...given.slice(0, -1), finished), done as Callback)
    })
  }
  for (const name of SUBTLE_METHODS) {
    answer(SUBTLE, name, (node, given, _, original) => computePromised(node, async () => original(...given)))
  }
  seedSecretKeys()
  traceOpenSslRandomness()
}

/** Node generates a key first, which validates the arguments and settles its length. A seeded key then takes its place. */
function seedSecretKeys(): void {
  answer(crypto, 'generateKeySync', (node, given, _, original) => seededKey(node, original(...given) as KeyObject))
  answer(crypto, 'generateKey', (node, [type, options, done], _, original) => {
    if (typeof done !== 'function') return original(type, options, done)
    return original(type, options, (error: unknown, key?: KeyObject) =>
      (done as Callback)(error, key && seededKey(node, key)),
    )
  })
  answer(SUBTLE, 'generateKey', async (node, given, _, original) => {
    const key = (await original(...given)) as webcrypto.CryptoKey | webcrypto.CryptoKeyPair
    if ('publicKey' in key) return key
    // Only ChaCha20-Poly1305 states no length.
    const { length = 256 } = key.algorithm as { readonly length?: number }
    const k = fill(node, Buffer.alloc(Math.ceil(length / 8))).toString('base64url')
    return crypto.subtle.importKey('jwk', { kty: 'oct', k }, key.algorithm, key.extractable, key.usages)
  })
}

function seededKey(node: SimulatedNode, { symmetricKeySize = 0 }: KeyObject): KeyObject {
  return crypto.createSecretKey(fill(node, Buffer.alloc(symmetricKeySize)))
}

import crypto from 'node:crypto'
import { promisify } from 'node:util'

const { subtle } = crypto
const BYTES = new Uint8Array(32).fill(7)
const HMAC = { name: 'HMAC', hash: 'SHA-256' }
const GCM = { name: 'AES-GCM', iv: new Uint8Array(12) }

/** For each list of arguments, the error that the call throws. */
function errorsOf(name: string, ...calls: unknown[][]) {
  return calls.map((given) => {
    try {
      return typeof Reflect.get(crypto, name)(...given)
    } catch (error) {
      return [Object(error).code, String(error)]
    }
  })
}

export const programs = {
  async 'Web Crypto digests, signs and verifies'() {
    const key = await subtle.importKey('raw', BYTES, HMAC, true, ['sign', 'verify'])
    const signature = await subtle.sign('HMAC', key, BYTES)
    const verdicts = [
      await subtle.verify('HMAC', key, signature, BYTES),
      await subtle.verify('HMAC', key, BYTES, BYTES),
    ]
    return [await subtle.digest('SHA-1', BYTES), signature, verdicts, await subtle.exportKey('jwk', key)]
  },

  async 'Web Crypto derives keys, encrypts and rejects forgeries'() {
    const results = []
    for (const name of ['HKDF', 'PBKDF2']) {
      const base = await subtle.importKey('raw', BYTES, name, false, ['deriveKey'])
      const algorithm = { name, hash: 'SHA-256', salt: BYTES, info: BYTES, iterations: 1000 }
      const key = await subtle.deriveKey(algorithm, base, { name: 'AES-GCM', length: 128 }, false, [
        'encrypt',
        'decrypt',
      ])
      const encrypted = await subtle.encrypt(GCM, key, BYTES)
      results.push(
        encrypted,
        await subtle.decrypt(GCM, key, encrypted),
        await subtle.decrypt(GCM, key, BYTES).catch(String),
      )
    }
    return results
  },

  async 'generated secret keys have the properties asked for'() {
    const keys = [
      await subtle.generateKey(HMAC, false, ['sign']),
      await subtle.generateKey({ name: 'AES-KW', length: 192 }, true, ['wrapKey']),
    ]
    return [
      keys.map(({ algorithm, extractable, usages }) => [
        JSON.stringify(algorithm, ['name', 'length', 'hash']),
        extractable,
        usages,
      ]),
      await subtle.generateKey({ name: 'AES-GCM', length: 1 }, true, ['encrypt']).catch(String),
      crypto.generateKeySync('hmac', { length: 123 }).symmetricKeySize,
      (await promisify(crypto.generateKey)('aes', { length: 256 })).symmetricKeySize,
    ]
  },

  async 'key pairs sign and verify through callbacks'() {
    const { privateKey, publicKey } = await promisify(crypto.generateKeyPair)('ec', { namedCurve: 'P-256' })
    const signature = await promisify(crypto.sign)('sha256', BYTES, privateKey)
    return [
      await promisify(crypto.verify)('sha256', BYTES, publicKey, signature),
      crypto.diffieHellman({ privateKey, publicKey }).length,
    ]
  },

  async 'key derivation throws at once for invalid arguments'() {
    return [
      errorsOf('pbkdf2', ['a', 'b', 0, 8, 'sha1', () => {}], ['a', 'b', 1, 8, 'sha1']),
      errorsOf('generateKey', ['aes', { length: 1 }, () => {}]),
    ]
  },

  async 'randomInt validates its range'() {
    return errorsOf(
      'randomInt',
      [],
      [0],
      [5, 5],
      [1.5],
      ['3'],
      [0, 2 ** 48],
      [0, 2 ** 48 - 1],
      [1, 2, 3],
      [3, 1, () => {}],
      [3, undefined],
    )
  },

  async 'randomBytes and randomFill validate sizes and callbacks'() {
    const bytes = Buffer.alloc(4)
    return [
      errorsOf('randomBytes', [-1], ['1'], [Number.NaN], [2 ** 31], [1, null], [1.5], [-1, () => {}]),
      errorsOf('randomFill', [bytes], ['text', () => {}], [bytes, 5, () => {}], [bytes, 2, 3, () => {}]),
      errorsOf('randomFillSync', [bytes, -1], [bytes, 1, 4], [bytes, '1']),
    ]
  },

  async 'randomFill counts in elements'() {
    const filled = new BigUint64Array(4)
    await new Promise((resolve) => crypto.randomFill(filled, 3, resolve))
    return [filled, crypto.randomFillSync(new BigUint64Array(4), 1, 2)].map((words) => Array.from(words, Boolean))
  },

  async 'random callbacks get the documented arguments'() {
    return [
      await new Promise((resolve) => crypto.randomInt(-4, -3, (...given) => resolve(given))),
      await new Promise((resolve) => crypto.randomBytes(3, (error, bytes) => resolve([error, bytes.length]))),
    ]
  },

  async 'getRandomValues takes integer arrays up to its quota'() {
    return errorsOf('getRandomValues', [new Float32Array(1)], [new Uint8Array(65_537)], [new Uint8Array(65_536)], [[]])
  },

  async 'randomUUID validates its options'() {
    const isVersion4 = /^.{8}-.{4}-4.{3}-[89ab].{3}-.{12}$/.test(crypto.randomUUID())
    return [isVersion4, errorsOf('randomUUID', [1], [{ disableEntropyCache: 1 }], [{ disableEntropyCache: true }])]
  },
}

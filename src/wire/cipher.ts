/** The encryption of datagrams: the subkeys that a key yields, AES-256-GCM with such a subkey, and its nonces. */
import { createCipheriv, createDecipheriv, createHash, createHmac, createSecretKey, type KeyObject } from 'node:crypto'
import type { Random } from '../protocol/tools/random.ts'
import { type Allocate, putUint32, putUint40 } from './bytes.ts'
import { markSealed } from './header.ts'
import {
  DATAGRAM_LIMIT,
  HEADER_BYTES,
  SEAL_BYTES,
  SEAL_NONCE_BYTES,
  SEAL_TAG_BYTES,
  SEALED_HEADER_BYTES,
} from './limits.ts'

/** What a sub-key is for. None is a prefix of another, as each ends with a zero byte. */
const LABELS = {
  /** Of a life: seals and opens. */
  seal: Buffer.from('rollcall 1 seal\0', 'latin1'),
  /** Of a life: what its nonces are made with. */
  nonce: Buffer.from('rollcall 1 nonce\0', 'latin1'),
  /** Of the key alone: what people recognise it by. */
  fingerprint: Buffer.from('rollcall 1 fingerprint\0', 'latin1'),
} as const

const NOTHING = new Uint8Array(0)
export const FINGERPRINT_DIGITS = 8

/**
 * One key that all members of a cluster share, and what is derived from it. The key itself never encrypts. Each instance of a member in
 * a cluster encrypts with its own sub-key (HKDF-SHA-256, RFC 5869), so that the ciphertexts of two instances have nothing in
 * common, whatever their nonces are.
 */
export class RingKey {
  /** Eight hexadecimal digits by which people identify a key. They reveal nothing about it. */
  readonly fingerprint: string
  /** It was given as raw bytes that are text, such as a placeholder. */
  readonly isText: boolean
  /** Does not show its bytes when printed. */
  readonly #secret: KeyObject

  /** Takes 32 random bytes, or the `secret` of another key. */
  constructor(source: Uint8Array | KeyObject, isText: boolean = false) {
    this.isText = isText
    this.#secret = ArrayBuffer.isView(source) ? createSecretKey(source) : source
    const derived = this.#derive(LABELS.fingerprint, NOTHING, '')
    this.fingerprint = createHash('sha256').update(derived).digest('hex').slice(0, FINGERPRINT_DIGITS)
  }

  get secret(): KeyObject {
    return this.#secret
  }

  /** The 32 bytes for one instance in one cluster. `instance` has eight bytes and the cluster is last, so no two pairs look the same. */
  subKey(purpose: 'seal' | 'nonce', instance: Uint8Array, cluster: string): Uint8Array {
    return this.#derive(LABELS[purpose], instance, cluster)
  }

  equals(other: RingKey): boolean {
    return this.#secret.equals(other.#secret)
  }

  /** One block of HKDF. Each call of `hkdfSync` leaves an async resource, which the leak detectors of users' tests report. */
  #derive(label: Uint8Array, instance: Uint8Array, cluster: string): Uint8Array {
    const extracted = createHmac('sha256', NOTHING).update(this.#secret.export()).digest()
    return createHmac('sha256', extracted).update(label).update(instance).update(`${cluster}\u0001`).digest()
  }
}

const ALGORITHM = 'aes-256-gcm'
const WHOLE_TAG = { authTagLength: SEAL_TAG_BYTES } as const
const BODY_AT = SEALED_HEADER_BYTES + SEAL_NONCE_BYTES

/** The header and nonce of the current datagram. Copying them here is cheaper than handing Node new arrays each time. */
const prefix = new Uint8Array(BODY_AT)
const prefixHeader = prefix.subarray(0, SEALED_HEADER_BYTES)
const prefixNonce = prefix.subarray(SEALED_HEADER_BYTES)

function loadPrefix(datagram: Uint8Array, length: number): void {
  for (let index = 0; index < length; index++) prefix[index] = datagram[index] as number
}

/** Bytes by which an encrypted datagram is longer than the same one with a checksum. */
export const SEALED_LONGER_BYTES: number = SEAL_BYTES - (HEADER_BYTES - SEALED_HEADER_BYTES)

/**
 * Encrypts a datagram, and replaces its checksum with a nonce and a tag: AES-256-GCM over all behind the header, with the header
 * as additional data. A datagram with one bit of either changed, or encrypted with another key, is refused as a whole.
 *
 * ```
 *  plain      header 24 | checksum 4 | body and updates
 *  encrypted  header 24 | nonce 12   | body and updates, encrypted | tag 16
 * ```
 *
 * `nonce` must never have been used with `subKey` for anything else.
 */
export function seal(
  subKey: Uint8Array,
  nonce: Uint8Array,
  plain: Uint8Array,
  allocate: Allocate = Buffer.allocUnsafe,
): Uint8Array {
  const sealed = allocate(plain.length + SEALED_LONGER_BYTES) // every byte is written below
  loadPrefix(plain, SEALED_HEADER_BYTES)
  markSealed(prefixHeader)
  prefixNonce.set(nonce)
  sealed.set(prefix)
  const cipher = createCipheriv(ALGORITHM, subKey, prefixNonce, WHOLE_TAG)
  cipher.setAAD(prefixHeader)
  sealed.set(cipher.update(plain.subarray(HEADER_BYTES)), BODY_AT)
  cipher.final() // nothing is held back: GCM is a stream
  sealed.set(cipher.getAuthTag(), sealed.length - SEAL_TAG_BYTES)
  return sealed
}

/** Decrypts what is behind the header. Undefined if the datagram was changed, or encrypted with another key. */
export function open(subKey: Uint8Array, sealed: Uint8Array): Uint8Array | undefined {
  const tagAt = sealed.length - SEAL_TAG_BYTES
  if (tagAt < BODY_AT) return undefined
  loadPrefix(sealed, BODY_AT)
  const decipher = createDecipheriv(ALGORITHM, subKey, prefixNonce, WHOLE_TAG)
  decipher.setAAD(prefixHeader)
  decipher.setAuthTag(sealed.subarray(tagAt))
  const body = decipher.update(sealed.subarray(BODY_AT, tagAt))
  try {
    decipher.final()
    return body
  } catch {
    return undefined // this key did not seal this, and what was decrypted is worthless
  }
}

/** Of the counter, with which a nonce begins. */
export const NUMBER_BYTES = 5
const HASH_BYTES: number = SEAL_NONCE_BYTES - NUMBER_BYTES
const RANDOM_BYTES = 8

/**
 * Nonces that never repeat under one sub-key, not even in two processes that both believe they are the same instance. Anybody that
 * sees two different texts under one nonce of GCM can learn from both and forge datagrams.
 *
 * ```
 *  0  number  5   of the datagram, among those that this instance has encrypted
 *  5  hash    7   HMAC-SHA-256 of 8 random bytes and the whole datagram, its first bytes
 * ```
 *
 * In one process, the number distinguishes all datagrams: see `RENEW_AFTER_DATAGRAMS` in key-ring.ts. A snapshot of a machine that is
 * restored, or restored twice, repeats the number, the instance and with it the sub-key, and also the random bytes, as the
 * generator's state is in the restored memory. It does not repeat the contents. Different datagrams have different hashes, except
 * for one case in 2^56. The same datagram under the same nonce is the same bytes once more, and reveals nothing.
 * src/docs/internals/security.md has the calculation.
 */
export class Nonces {
  /** Of the next datagram. A large one advances it by as many as its bytes would fill, so that it bounds what a sub-key encrypts. */
  counter = 0
  readonly #random: Random
  readonly #drawn = new Uint8Array(RANDOM_BYTES)

  constructor(random: Random) {
    this.#random = random
  }

  /** `key` belongs to the sending instance, and is used for nothing else. Without it the hash would reveal the plaintext. */
  next(key: Uint8Array, plain: Uint8Array): Uint8Array {
    const nonce = new Uint8Array(SEAL_NONCE_BYTES)
    putUint40(nonce, 0, this.counter)
    this.counter += Math.ceil(plain.length / DATAGRAM_LIMIT)
    putUint32(this.#drawn, 0, this.#random.uint32())
    putUint32(this.#drawn, 4, this.#random.uint32())
    // A string is cheaper than a Buffer, whose memory lies outside the heap.
    const hash = createHmac('sha256', key).update(this.#drawn).update(plain).digest('binary')
    for (let index = 0; index < HASH_BYTES; index++) nonce[NUMBER_BYTES + index] = hash.charCodeAt(index)
    return nonce
  }
}

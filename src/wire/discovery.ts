/** The two multicast datagrams. They share the header and encryption of all others, but never reach the engine or a member's port. */
import type { Address, Life } from '../protocol/types.ts'
import { readId } from './bytes.ts'
import { isHost, isUint } from './fields.ts'
import {
  clusterTag,
  type DropReason,
  hasChecksum,
  headerFault,
  INSTANCE_AT,
  isSealed,
  kindAt,
  senderAt,
  writeChecksum,
  writeHeader,
} from './header.ts'
import type { KeyRing } from './key-ring.ts'
import { DATAGRAM_LIMIT, HEADER_BYTES, PORT_MAX } from './limits.ts'
import { pack, Reader } from './msgpack.ts'
import { isName } from './text.ts'

/** Each scope has its own port, because some systems hand a socket the datagrams of every group on its port. */
export const DISCOVERY_GROUPS: Readonly<Record<'machine' | 'lan', Address>> = {
  machine: { host: '239.255.73.88', port: 7388 },
  lan: { host: '239.255.73.89', port: 7389 },
}

export type BeaconKind = 'query' | 'reply'

export const BEACON_NUMBERS: Readonly<Record<BeaconKind, number>> = { query: 22, reply: 23 }

export interface Beacon {
  readonly kind: BeaconKind
  readonly sender: Life
  /** The datagram's source address. Repeating it under encryption keeps a replay from pointing members elsewhere. */
  readonly host: string
  /** The sender's bound port, or 0 for an observer, which is no seed. */
  readonly port: number
}

const reader = new Reader()

export class BeaconCodec {
  readonly #tag: number
  readonly #ring: KeyRing

  constructor(cluster: string, ring: KeyRing) {
    this.#tag = clusterTag(cluster)
    this.#ring = ring
  }

  encode({ kind, sender, host, port }: Beacon): Uint8Array {
    const body = pack([sender.name, host, port])
    const datagram = new Uint8Array(HEADER_BYTES + body.length)
    writeHeader(datagram, BEACON_NUMBERS[kind], this.#tag, sender)
    datagram.set(body, HEADER_BYTES)
    if (this.#ring.seals) return this.#ring.seal(datagram)
    writeChecksum(datagram)
    return datagram
  }

  /** Never throws. */
  decode(bytes: Uint8Array): Beacon | DropReason {
    if (bytes.length > DATAGRAM_LIMIT) return 'oversize'
    reader.load(bytes)
    const fault = headerFault(bytes, bytes.length, this.#tag)
    if (fault !== undefined) return fault
    // Checked before decryption, or a copy of another datagram would use up its place in the replay window.
    const number = kindAt(bytes)
    if (number !== BEACON_NUMBERS.query && number !== BEACON_NUMBERS.reply) return 'kind'
    return this.#verify(bytes) ?? readBeacon(number === BEACON_NUMBERS.query ? 'query' : 'reply')
  }

  /** Leaves the plaintext in the reader. */
  #verify(bytes: Uint8Array): DropReason | undefined {
    if (!isSealed(bytes)) {
      if (this.#ring.requires) return 'unsealed'
      return hasChecksum(reader.bytes, reader.end) ? undefined : 'checksum'
    }
    if (this.#ring.isEmpty) return 'sealed'
    const opened = this.#ring.open(bytes)
    if (opened === undefined) return 'seal'
    if (opened.arrival !== 'first') return 'replayed'
    reader.replace(HEADER_BYTES, opened.body)
    return undefined
  }
}

/** Whether the header names that sender. It proves nothing. */
export function isFrom(bytes: Uint8Array, { instance }: Life): boolean {
  return bytes.length >= HEADER_BYTES && readId(bytes, INSTANCE_AT) === instance
}

function readBeacon(kind: BeaconKind): Beacon | 'body' {
  reader.at = HEADER_BYTES
  const fields = reader.take()
  const [name, host, port]: readonly unknown[] = Array.isArray(fields) ? fields : []
  if (!isName(name) || !isHost(host) || !isUint(port, PORT_MAX)) return 'body'
  return { kind, sender: senderAt(reader.bytes, name), host, port }
}

/**
 * Tells the probes that another cluster sends to an address's previous occupant from the packets of a misconfigured member.
 *
 * A cluster probes its failed members for three days, and their addresses may pass to another cluster meanwhile. Neither is
 * misconfigured then. The header, which is never encrypted, shows the difference: a joining member sends a `hello`, and a member
 * that has changed its keys has an instance ID that is known here.
 */
import type { Instance } from '../protocol/types.ts'
import { readId } from '../wire/bytes.ts'
import { formatFault, INSTANCE_AT, isSealed, kindAt } from '../wire/header.ts'
import { CORE_KINDS } from '../wire/kinds.ts'
import { HEADER_BYTES } from '../wire/limits.ts'

/** Anybody can send such packets, so the member table is read at most this often. */
const REFRESH_MS = 1000

/** In MessagePack. The body of gossip that names no recipient has only its sender. */
const ARRAY_OF_ONE = 0x91

const HELLO = CORE_KINDS.numberOf('hello')
const PING = CORE_KINDS.numberOf('ping')
const PING_REQ = CORE_KINDS.numberOf('ping-req')
const GOSSIP = CORE_KINDS.numberOf('gossip')

export class Strays {
  readonly #members: { readonly knownInstances: readonly Instance[] }
  /** Bound: the member table. */
  #known: ReadonlySet<string> = new Set()
  #refreshAt = -Infinity

  constructor(members: { readonly knownInstances: readonly Instance[] }) {
    this.#members = members
  }

  /** Takes a datagram with a whole header, which was refused for its cluster or its encryption. */
  isStray(bytes: Uint8Array, now: number): boolean {
    if (!isForKnownMember(bytes)) return false
    if (now >= this.#refreshAt) {
      this.#known = new Set(this.#members.knownInstances)
      this.#refreshAt = now + REFRESH_MS
    }
    return !this.#known.has(readId(bytes, INSTANCE_AT))
  }
}

/** The sender's instance, if the datagram begins a handshake with any cluster. */
export function joinerOf(bytes: Uint8Array): string | undefined {
  const isHello = formatFault(bytes, bytes.length) === undefined && kindAt(bytes) === HELLO
  return isHello ? readId(bytes, INSTANCE_AT) : undefined
}

/** Whether the sender believes that it knows who is at this address. Gossip tells departed members of their tombstones (D5, H2). */
function isForKnownMember(bytes: Uint8Array): boolean {
  const kind = kindAt(bytes)
  if (kind === GOSSIP) return isSealed(bytes) || bytes[HEADER_BYTES] !== ARRAY_OF_ONE
  return kind === PING || kind === PING_REQ
}

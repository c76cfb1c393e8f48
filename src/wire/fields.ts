/** Checks on single fields of a body or an update. What a stranger sends is undefined if it does not fit, never an exception. */
import { isIP, SocketAddress } from 'node:net'
import { isBytes } from '../input/realm.ts'
import { type Address, type Digest, type Incarnation, type Instance, type Life, QUIET_LIMIT_MS } from '../protocol/types.ts'
import { writeId } from './bytes.ts'
import { idAt, interned, knownName } from './interned.ts'
import { ID_BYTES, INCARNATION_END, PORT_MAX, UINT32_MAX } from './limits.ts'
import { isName } from './text.ts'

/** What msgpack made of an array: anything, at any place. */
export type Fields = readonly unknown[]

/** A whole number from 0 to `max`; not -0, which equals 0 and yet is another value. */
export function isUint(value: unknown, max: number): value is number {
  return Number.isInteger(value) && (value as number) >= 0 && (value as number) <= max && !Object.is(value, -0)
}

export function isUint32(value: unknown): value is number {
  return isUint(value, UINT32_MAX)
}

export function isIncarnation(value: unknown): value is Incarnation {
  return isUint(value, INCARNATION_END - 1)
}

/** The place before all names, where a list begins, or a name. */
export function isCursor(value: unknown): value is string {
  return value === '' || isName(value)
}

/** Eight bytes as sixteen digits. Any value is valid, all zeros too: no instance and no nonce has a meaning of its own. */
export function idOf(value: unknown): string | undefined {
  return isBytes(value) && value.length === ID_BYTES ? idAt(value, 0) : undefined
}

/** The eight bytes of sixteen digits, the opposite of {@link idOf}. */
export function idBytes(digits: string): Uint8Array {
  const bytes = new Uint8Array(ID_BYTES)
  writeId(bytes, 0, digits)
  return bytes
}

export function digestOf(sum: unknown, count: unknown, quietMs: unknown): Digest | undefined {
  return isUint32(sum) && isUint32(count) && isUint(quietMs, QUIET_LIMIT_MS) ? { sum, count, quietMs } : undefined
}

export function addressOf(host: unknown, port: unknown): Address | undefined {
  return isUint(port, PORT_MAX) && port > 0 && isHost(host) ? { host: interned(host), port } : undefined
}

export function lifeOf(name: unknown, instance: unknown, incarnation: unknown): Life | undefined {
  const digits = idOf(instance)
  if (!isName(name) || digits === undefined || !isIncarnation(incarnation)) return undefined
  return { name: knownName(name), instance: digits as Instance, incarnation }
}

/**
 * Canonical text of the IP address of a single host: no IPv6 spelling but the system's own, no IPv4 address inside an IPv6 one
 * (the same host under two spellings), no zone (it means something on one machine alone), not unspecified, no broadcast, no
 * multicast. Each host has one spelling because addresses are compared and are keys; and a claim must not point members at more
 * than one host: pings to a multicast group would be answered by everybody in it.
 */
export function isHost(value: unknown): value is string {
  if (typeof value !== 'string') return false
  switch (isIP(value)) {
    case 4: // has one spelling, isIP refuses leading zeros
      return isSingle(Number.parseInt(value, 10)) && value !== '255.255.255.255'
    case 6:
      return value !== '::' && !/^ff..:|[.%]/.test(value) && new SocketAddress({ address: value, family: 'ipv6' }).address === value
    default:
      return false
  }
}

/** By the first number of an IPv4 address: 0 is this network, and 224 to 239 are multicast. Some clouds give pods those above. */
function isSingle(first: number): boolean {
  return first > 0 && (first < 224 || first > 239)
}

/** A counter that may exceed 32 bits: any unsigned integer that a double holds exactly. */
export function isSafeUint(value: unknown): value is number {
  return isUint(value, Number.MAX_SAFE_INTEGER)
}

/** The format of simulated TCP segments. */
import { crc32 } from 'node:zlib'
import type { Address } from '../../src/protocol/types.ts'

/** Ports of TCP are other ports than those of UDP with the same numbers. On the virtual network they are counted from here. */
export const TCP_PORTS = 65_536

export const SYN = 1
export const FIN = 2
export const RST = 4
/** The receive buffer has room again. */
export const MORE = 8
/** The receive buffer is full: a zero window. */
export const FULL = 16
/** A keep-alive probe. */
export const PROBE = 32
/**
 * It left together with the segment before it. A real process would read both at once, so jitter between them must not make a
 * socket that has closed after the first reset its peer.
 */
export const BURST = 64
export const EMPTY: Uint8Array = new Uint8Array(0)

/** Flags, the connection's number, the segment's, and up to which the other's have arrived. */
const HEADER_BYTES = 13
const CHECKSUM_BYTES = 4

export interface Header {
  readonly flags: number
  readonly id: number
  readonly number: number
  readonly confirmed: number
}

export function keyOf(local: Address, remote: Address, id: number): string {
  return `${local.port} ${remote.host} ${remote.port} ${id}`
}

/** With a checksum that notices all that links change: real ones are weaker, and what they let through would only confuse. */
export function packetOf({ flags, id, number, confirmed }: Header, bytes: Uint8Array): Uint8Array {
  const packet = new Uint8Array(HEADER_BYTES + bytes.length + CHECKSUM_BYTES)
  const view = new DataView(packet.buffer)
  packet[0] = flags
  view.setUint32(1, id)
  view.setUint32(5, number)
  view.setUint32(9, confirmed)
  packet.set(bytes, HEADER_BYTES)
  view.setUint32(packet.length - CHECKSUM_BYTES, crc32(packet.subarray(0, -CHECKSUM_BYTES)))
  return packet
}

/** Undefined for what was changed on its way, or is no segment. */
export function headerOf(packet: Uint8Array): Header | undefined {
  if (packet.length < HEADER_BYTES + CHECKSUM_BYTES) return undefined
  const view = new DataView(packet.buffer, packet.byteOffset, packet.length)
  if (view.getUint32(packet.length - CHECKSUM_BYTES) !== crc32(packet.subarray(0, -CHECKSUM_BYTES))) return undefined
  return { flags: packet[0] as number, id: view.getUint32(1), number: view.getUint32(5), confirmed: view.getUint32(9) }
}

export function payloadOf(packet: Uint8Array): Uint8Array {
  return packet.subarray(HEADER_BYTES, packet.length - CHECKSUM_BYTES)
}

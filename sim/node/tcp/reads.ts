/** Hands received bytes to a socket: to its stream, or to the buffer and callback of its `onread` option. */
import { isUint8Array } from 'node:util/types'
import type { PrivateParts, PrivateSocket } from '../private-parts.ts'

/** The size of libuv's read buffer. */
const READ_BYTES = 65_536

export function readSize(socket: PrivateSocket, parts: PrivateParts): number {
  const buffer: unknown = Reflect.get(socket, parts.readBuffer)
  return isUint8Array(buffer) ? buffer.length : READ_BYTES
}

/** Returns whether the socket wants more. */
export function deliver(socket: PrivateSocket, parts: PrivateParts, bytes: Buffer): boolean {
  const buffer: unknown = Reflect.get(socket, parts.readBuffer)
  if (!isUint8Array(buffer)) return socket.push(bytes)
  buffer.set(bytes)
  const callback = Reflect.get(socket, parts.readCallback) as (count: number, buffer: Uint8Array) => unknown
  const wantsMore = callback.call(socket, bytes.length, buffer) !== false
  const nextBuffer = Reflect.get(socket, parts.nextReadBuffer) as (() => unknown) | null
  const next = nextBuffer?.()
  if (isUint8Array(next)) Reflect.set(socket, parts.readBuffer, next)
  return wantsMore
}

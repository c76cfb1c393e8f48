/**
 * The global `WebSocket` takes its masking keys from one pool of random bytes for the whole real process, so they depend on everything
 * that ran before. Its frames are masked again with a fixed key before they reach the simulated network.
 */
import crypto from 'node:crypto'
import type net from 'node:net'
import { errorHere, isCalledByNode } from '../../service/guard/caller.ts'
import { runHandler } from '../../service/owner.ts'
import { answer, replace } from '../answers.ts'

const KEY: Buffer = Buffer.from('mask')
const SMALLEST_POOL_BYTES = 8192
const UPGRADE = /^GET .*\r\n(?:.+\r\n)*upgrade: websocket\r\n/i

/** Keeps a refill of the pool from consuming the random numbers of whichever host happens to cause it. */
export function patchMaskPool(): void {
  answer<unknown, unknown[]>(crypto, 'randomFillSync', (_, args, __, original) => {
    const size = args[2]
    const isRefill =
      typeof size === 'number' &&
      size >= SMALLEST_POOL_BYTES &&
      isCalledByNode({ kind: 'random bytes', trace: errorHere('') })
    return isRefill ? runHandler(() => original(...args)) : original(...args)
  })
}

/** For a socket of undici, which writes the head of each request as a string, and frames as bytes. */
export function remaskFrames(socket: net.Socket): void {
  let frames: FrameMasker | undefined
  replace(socket, 'write', (original, self, [chunk, ...others]) => {
    if (typeof chunk === 'string') frames = UPGRADE.test(chunk) ? new FrameMasker() : undefined
    const written = frames !== undefined && chunk instanceof Uint8Array ? frames.remask(chunk) : chunk
    return Reflect.apply(original, self, [written, ...others])
  })
}

/** Follows a client's frames (RFC 6455, section 5.2), however they are split into writes. */
class FrameMasker {
  readonly #key = Buffer.alloc(KEY.length)
  /** Position in the current frame. */
  #offset = 0
  #keyOffset = 2
  #payloadBytes = 0

  remask(chunk: Uint8Array): Uint8Array {
    return new Uint8Array(chunk).map((byte) => this.#next(byte))
  }

  #next(byte: number): number {
    const offset = this.#offset++
    if (offset < this.#keyOffset) {
      this.#readLength(offset, byte)
      return byte
    }
    const sinceKey = offset - this.#keyOffset
    if (sinceKey + 1 === KEY.length + this.#payloadBytes) this.#offset = 0
    if (sinceKey < KEY.length) this.#key[sinceKey] = byte
    // The same operation turns the old key into the new one.
    const index = sinceKey % KEY.length
    return byte ^ this.#key.readUInt8(index) ^ KEY.readUInt8(index)
  }

  #readLength(offset: number, byte: number): void {
    if (offset > 1) this.#payloadBytes = this.#payloadBytes * 256 + byte
    if (offset !== 1) return
    const length = byte & 0x7f
    const extendedBytes = { 126: 2, 127: 8 }[length] ?? 0
    this.#keyOffset = 2 + extendedBytes
    this.#payloadBytes = extendedBytes === 0 ? length : 0
  }
}

/**
 * A native session reads and writes the handle of its socket directly. It gets a native stream that leads to the simulated handle.
 * Node's JavaScript keeps the socket itself, with its addresses, events and errors.
 */
import type { EventEmitter } from 'node:events'
import { replace } from '../answers.ts'
import { SocketHandle } from '../tcp/socket-handle.ts'
import { markPlaintext } from '../tls/negotiation.ts'
import { endsStream, framesOf, resetsStream } from './frames.ts'
import type { Http2Parts, NativeStream } from './private-parts.ts'
import { warnOfResetLimit } from './reset-limit.ts'
import { silence, untilExit } from './teardown.ts'

const PENDING = 0
/**
 * Any other status makes a write synchronous, as on a real socket without TLS, and only a negative one is an error. A session sends
 * nothing while a write is pending, so this decides which of its last frames `destroy()` loses.
 */
const WRITTEN = 1

export function patchTransport(parts: Http2Parts): void {
  // Without it, a session would wrap the socket. HTTP/1 must not see it, or its parser would take the handle for a native one.
  Object.defineProperty(SocketHandle.prototype, 'isStreamBase', {
    get(this: SocketHandle): boolean {
      return this.isOwned && Reflect.get(this.socket, parts.boundSession) !== undefined
    },
  })
  // For any caller: native code would crash on a simulated handle.
  replace(parts.sessionHandle, 'consume', (original, session, [handle]) => {
    const stream = handle instanceof SocketHandle ? bridge(handle, session as object, new parts.NativeStream()) : handle
    return original.call(session, stream)
  })
}

function bridge(handle: SocketHandle, session: object, stream: NativeStream): NativeStream {
  const { process } = handle.node.host
  const isClient = handle.requests !== undefined
  let resets = 0

  function write(request: object, chunks: readonly Buffer[]): number {
    if (process.ended) return WRITTEN
    const bytes = Buffer.concat(chunks)
    let status = PENDING
    let onWritten = (): void => void (status = WRITTEN)
    // As on a real socket, the session learns of a broken connection by reading.
    handle.write(bytes, () => {
      if (handle.tls === undefined) onWritten()
      else handle.defer(() => onWritten())
    })
    if (status === PENDING) onWritten = pendingWrite(request)
    const frames = framesOf(bytes)
    if (isClient) warnOfResetLimit((resets += frames.filter(resetsStream).length))
    else if (frames.some(endsStream)) process.moment('answer')
    return status
  }

  function pendingWrite(request: object): () => void {
    const forget = untilExit(handle.node, () => {
      // The session goes on to parse what it had put off during the write.
      silence(Reflect.get(session, handle.parts.owner) as EventEmitter)
      stream.finishWrite(request, 0)
    })
    return () => {
      forget()
      if (!process.ended) stream.finishWrite(request, 0)
    }
  }

  if (isClient && handle.tls === undefined) markPlaintext(handle.connection)
  handle.consumer = (bytes) => stream.readBuffer(bytes)
  // Each points to the other in native code, so they must be collected together.
  Object.assign(session, { simulatedStream: stream })
  return Object.assign(stream, {
    session,
    onwrite: write,
    onread: () => {},
    onreadstart: () => (process.ended ? 0 : handle.readStart()),
    onreadstop: () => handle.readStop(),
    isClosing: () => handle.socket.destroyed,
  })
}

/** Gives HTTP/2 the host's clocks: for idle timeouts, the round trips of pings and settings, and the Date header. */
import { inThisContext, runHandler } from '../../service/owner.ts'
import { answer, type SimulatedNode } from '../answers.ts'
import type { PrivateParts } from '../private-parts.ts'
import { patchIdleTimeout } from '../tcp/idle-timeout.ts'
import { withDate } from '../web/http.ts'
import type { Http2Parts } from './private-parts.ts'
import { awaitNativeWrites } from './scheduling.ts'
import { detachedAtExit } from './teardown.ts'

type OnReply = (isAcknowledged: unknown, durationMs: number, payload: unknown) => void
type RespondArguments = [headers: unknown, options: { readonly sendDate?: boolean } | undefined]

const PING_BYTES = 8

export function patchClocks({ session, stream, sessionHandle }: Http2Parts, socketParts: PrivateParts): void {
  for (const prototype of [session, stream]) patchIdleTimeout(socketParts, prototype)
  answer<unknown, [unknown, OnReply]>(sessionHandle, 'ping', (node, [payload, onReply], _, original) => {
    // By default, Node sends a reading of the real clock.
    const time = Buffer.alloc(PING_BYTES)
    time.writeDoubleBE(node.now())
    return timeRoundTrip(node, onReply, (timed) => original(payload || time, timed))
  })
  answer<unknown, [OnReply]>(sessionHandle, 'settings', (node, [onReply], _, original) =>
    timeRoundTrip(node, onReply, original),
  )
}

function timeRoundTrip(node: SimulatedNode, onReply: OnReply, send: (timed: OnReply) => unknown): unknown {
  const sinceMs = node.now()
  let reply: unknown[] = []
  const report = inThisContext(() => onReply(reply[0], node.now() - sinceMs, reply[2]))
  const timed = detachedAtExit(node, (...given) => {
    reply = given
    report()
  })
  awaitNativeWrites()
  // Outside the host, since native code also keeps the async context until the reply comes.
  return runHandler(() => send(timed))
}

/** `prototype` is that of `ServerHttp2Stream`. */
export function patchDateHeader(prototype: object): void {
  // A write without `respond()` calls it under a private name.
  const respond: unknown = Reflect.get(prototype, 'respond')
  const aliases = Object.getOwnPropertySymbols(prototype).filter((key) => Reflect.get(prototype, key) === respond)
  for (const name of ['respond', ...aliases]) {
    answer<unknown, RespondArguments>(prototype, name, (node, [headers, options], _, original) =>
      original((options?.sendDate ?? true) ? dated(node, headers) : headers, options),
    )
  }
}

/** Invalid headers are left for Node to reject. */
function dated(node: SimulatedNode, headers: unknown = {}): unknown {
  if (typeof headers !== 'object' || headers === null) return headers
  if (Array.isArray(headers)) return withDate(node, headers)
  return { ...headers, date: Reflect.get(headers, 'date') ?? new Date(node.wallClock()).toUTCString() }
}

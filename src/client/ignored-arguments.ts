/** The warnings for arguments that a call ignores. They do not throw, because earlier releases accept such calls. */
import type { Warn } from './client.ts'

/** For calls such as `send(name, 'event', data)`. Warns once for each `signature`. */
export function warnOfExtraArgument(warn: Warn, signature: string, extra: unknown): void {
  if (extra === undefined) return
  const message = `${signature} ignores further arguments; to send several values, put them in one, such as { type, data }`
  warn({ kind: 'extra-argument', about: signature, once: true }, 'ROLLCALL_OPTIONS', message)
}

/** A signal has no fields of its own, and so passes for empty options. Warns once for each `method`. */
export function warnOfBareSignal(warn: Warn, method: string, options: unknown): void {
  if (!(options instanceof AbortSignal)) return
  const message = `${method}() ignores an AbortSignal in place of its options; pass it as { signal }`
  warn({ kind: 'bare-signal', about: method, once: true }, 'ROLLCALL_OPTIONS', message)
}

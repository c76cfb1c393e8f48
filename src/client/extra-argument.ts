/** The warning for calls such as `send(name, 'event', data)`, whose last argument is dropped. */
import type { Warn } from './client.ts'

/** Warns once for each `signature`. It does not throw, because earlier releases accept such calls. */
export function warnOfExtraArgument(warn: Warn, signature: string, extra: unknown): void {
  if (extra === undefined) return
  const message = `${signature} ignores further arguments; to send several values, put them in one, such as { type, data }`
  warn({ kind: 'extra-argument', about: signature, once: true }, 'ROLLCALL_OPTIONS', message)
}

/** What has ended a cluster, in the words of `ROLLCALL_STATE`. */
import type { RollcallError } from '../../errors.ts'

/** A call, a signal of the option `leaveOn`, the signal of start(), or an error. */
export type Ending = 'leave' | 'close' | 'leaveOn' | 'abort' | RollcallError

const EXPLANATIONS: Readonly<Record<Extract<Ending, string>, readonly [cause: string, remedy: string]>> = {
  leave: ['leave() has been called', 'finish other calls before leave(), or create a new Cluster'],
  close: ['close() has been called', 'finish other calls before close(), or create a new Cluster'],
  leaveOn: ['A signal in leaveOn has made it leave', 'finish other calls in the option onShutdown'],
  abort: ['The signal of start() has been aborted', 'create a new Cluster'],
}

/** The cause and the remedy. */
export function explain(ending: Ending): string {
  if (typeof ending !== 'string') return `It has ended with ${explainError(ending)}`
  return EXPLANATIONS[ending].join('; ')
}

export function explainError({ code, message }: RollcallError): string {
  return `${code} (${message}); when cluster.closed resolves with an error, end the process or create a new Cluster`
}

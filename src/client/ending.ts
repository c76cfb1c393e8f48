/** What has ended a cluster, in the words of `ROLLCALL_STATE`. */
import type { RollcallError } from '../errors.ts'

/** A call, a signal of the option `leaveOn`, the signal of start(), or an error. */
export type Ending = 'leave' | 'close' | 'leaveOn' | 'abort' | RollcallError

const EXPLANATIONS: Readonly<Record<Extract<Ending, string>, readonly [cause: string, remedy: string]>> = {
  leave: ['leave() has been called', 'finish other calls before leave(), or create a new Cluster'],
  close: ['close() has been called', 'finish other calls before close(), or create a new Cluster'],
  leaveOn: [
    'A signal in leaveOn has made it leave',
    'to finish work first, omit leaveOn, and call leave() last in your own signal handler',
  ],
  abort: ['The signal of start() has been aborted', 'create a new Cluster'],
}

/** A leave waits for a lease's job, but refuses its messages. */
const JOB_REMEDY = "A lease's job is still running: if it sends, stop the job and await its batch before leave()"

/** One or two sentences, with the cause and the remedy. */
export function explain(ending: Ending, hasRunningJob: boolean): string {
  if (typeof ending !== 'string') return `It has ended with ${explainError(ending)}`
  const isLeave = ending === 'leave' || ending === 'leaveOn'
  return EXPLANATIONS[ending].join('; ') + (isLeave && hasRunningJob ? `. ${JOB_REMEDY}` : '')
}

export function explainError({ code, message }: RollcallError): string {
  return `${code} (${message}); when cluster.closed resolves with an error, end the process or create a new Cluster`
}

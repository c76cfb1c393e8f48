/** The real process, and how to keep the simulator's own calls from causing warnings in it. */
import { runInThisContext } from 'node:vm'

/** Under Jest, `process` is a copy on which Node emits nothing. */
export const mainProcess: NodeJS.Process = runInThisContext('process') as NodeJS.Process

/** Drops the warnings about experimental or deprecated APIs that the user did not ask for. */
export function withoutWarnings<Value>(read: () => Value): Value {
  const { emitWarning } = mainProcess
  mainProcess.emitWarning = () => {}
  try {
    return read()
  } finally {
    mainProcess.emitWarning = emitWarning
  }
}

/** The same for an API that this version of Node may lack. Undefined if `read` throws. */
export function quietly<Value>(read: () => Value): Value | undefined {
  try {
    return withoutWarnings(read)
  } catch {
    return undefined
  }
}

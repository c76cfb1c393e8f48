/** Jest runs one test file after another in a process, and does not stop a test that has timed out. So the simulator stops itself. */
import { mainProcess } from './main-process.ts'
import { runAsTest } from './owner.ts'

const { jest } = import.meta as { readonly jest?: { isEnvironmentTornDown?(): boolean } }

/** Bound: the runs and searches in progress. */
const listeners = new Set<() => void>()

/** Whether Jest has torn down the file that loaded this copy of the simulator. If so, it calls the listeners first. */
export function hasTestFileEnded(): boolean {
  if (jest?.isEnvironmentTornDown?.() !== true) return false
  for (const listener of listeners) {
    remove(listener)
    listener()
  }
  return true
}

/** Calls back before the next file's tests begin, unless the returned function was called or this file has ended already. */
export function onTestFileEnd(listener: () => void): () => void {
  // Jest has no event for the end of a file, but adds a listener for uncaught errors at the start of each.
  if (jest !== undefined && !hasTestFileEnded() && listeners.add(listener).size === 1)
    runAsTest(() => mainProcess.on('newListener', hasTestFileEnded))
  return () => remove(listener)
}

function remove(listener: () => void): void {
  if (listeners.delete(listener) && listeners.size === 0)
    runAsTest(() => mainProcess.off('newListener', hasTestFileEnded))
}

/**
 * `work` must finish soon after `ended` resolves. The result then stays pending, so that no more of the file's code runs, and no
 * rejection fails the next file.
 */
export async function untilTestFileEnds<Result>(work: (ended: Promise<void>) => Promise<Result>): Promise<Result> {
  if (hasTestFileEnded()) return new Promise(() => {})
  let stopListening = (): void => {}
  try {
    return await work(new Promise((resolve) => (stopListening = onTestFileEnd(resolve))))
  } finally {
    stopListening()
    if (hasTestFileEnded()) await new Promise(() => {})
  }
}

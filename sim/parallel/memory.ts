/** How much memory this thread uses. */
import { setImmediate as nextTurn } from 'node:timers/promises'

/** With garbage. */
export function usedBytes(): number {
  const { heapUsed, external } = process.memoryUsage()
  return heapUsed + external
}

/** Collects the garbage first, through the inspector: V8's flag would give every new context a global `gc`. */
export async function retainedBytes(): Promise<number> {
  try {
    const session = new (process.getBuiltinModule('node:inspector/promises').Session)()
    session.connect()
    await session.post('HeapProfiler.collectGarbage')
    // V8 holds a lock until its reply has returned, and disconnecting needs that lock.
    await nextTurn()
    session.disconnect()
  } catch {
    // Node's permission model may forbid the inspector. Garbage counts then.
  }
  return usedBytes()
}

/** The simulator's warnings about a test. A worker's console is silent, so they travel with its results. */
import { setImmediate } from 'node:timers/promises'
import type { Player } from './worlds.ts'

const MAX_WARNINGS = 10

/** The result does not depend on the order of the two. Undefined if there are none. */
export function combinedWarnings(
  one: readonly string[] = [],
  other: readonly string[] = [],
): readonly string[] | undefined {
  const all = [...new Set([...one, ...other])].sort().slice(0, MAX_WARNINGS)
  return all.length === 0 ? undefined : all
}

/** Adds the warnings that the simulator emits in this thread to the result of their run. */
export function withProcessWarnings(play: Player): Player {
  let emitted: readonly string[] | undefined
  process.on('warning', ({ code, message }: NodeJS.ErrnoException) => {
    if (String(code).startsWith('SIMULATION_')) emitted = combinedWarnings(emitted, [message])
  })
  return async (job) => {
    emitted = undefined
    const examined = await play(job)
    // Node delivers a warning in a later tick.
    await setImmediate()
    return { ...examined, warnings: combinedWarnings(examined.warnings, emitted) }
  }
}

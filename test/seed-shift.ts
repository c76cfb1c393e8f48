/**
 * `ROLLCALL_SEED_SHIFT=N` adds N to every seed of the simulator, to find tests that pass by luck and the faults that they hide.
 * Messages still name the seed that the test gave, so repeat a failure with the same N. Child processes are not shifted.
 *
 * A test that needs its exact seed has `{ tags: 'replay' }`, and is skipped then.
 */
import type { Plugin } from 'vitest/config'

const SHIFT = Number(process.env['ROLLCALL_SEED_SHIFT'] || 0)
if (!Number.isSafeInteger(SHIFT)) throw new Error('ROLLCALL_SEED_SHIFT must be a whole number.')

/** Every random stream of the simulator gets its key from this function. */
const KEY_FOR = /^export function keyFor\(seed\b.*\{$/m

const replayTag: Plugin = {
  name: 'replay-tag',
  config: () => ({ test: { tags: [{ name: 'replay', ...(SHIFT !== 0 && { skip: true }) }] } }),
}

const shiftedKeys: Plugin = {
  name: 'shifted-keys',
  enforce: 'pre',
  transform(source, path) {
    if (!path.endsWith('/sim/kernel/random.ts')) return undefined
    if (!KEY_FOR.test(source)) throw new Error(`Cannot shift the seeds: ${path} does not match ${KEY_FOR}.`)
    // Vitest caches the result, so it must not contain the number. No line moves.
    const shift = "const SEED_SHIFT = Number(process.env['ROLLCALL_SEED_SHIFT']);"
    return { code: shift + source.replace(KEY_FOR, '$& seed += SEED_SHIFT;'), map: null }
  },
}

export const SEED_SHIFT_PLUGINS: Plugin[] = SHIFT === 0 ? [replayTag] : [replayTag, shiftedKeys]

/** The rule beside a real heap, which the simulator lacks. */
import { setImmediate } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { expect, it } from 'vitest'
import { PendingCalls } from '../../../../src/features/shared/intake/pending-calls.ts'

const MIB = 1024 * 1024
const CALL_BYTES = 10_000

/** `heldBytes` is what each call really holds. `fill()` begins calls until one is refused, and returns their number. */
function rig({ limitMiB, ownMiB = 10, heldBytes = CALL_BYTES, growthMiB = 0 }) {
  const heap = { usedBytes: ownMiB * MIB, limitBytes: limitMiB * MIB }
  const surroundings = { now: () => 0, heap: () => ({ ...heap, totalBytes: heap.usedBytes }) }
  const calls = new PendingCalls(surroundings, growthMiB * MIB)
  const open = []
  function fill(most = 50_000) {
    const before = open.length
    while (open.length - before < most && calls.hasRoom) {
      const promise = new Promise(() => {})
      open.push({ promise, call: calls.add(promise, CALL_BYTES) })
      heap.usedBytes += heldBytes
    }
    return open.length - before
  }
  return { calls, open, fill, usedMiB: () => Math.round(heap.usedBytes / MIB) }
}

it.each([
  ['at two thirds of a small heap', { limitMiB: 128 }, 85],
  ['after 128 MiB in a large heap', { limitMiB: 4096 }, 138],
  ['after the higher growth that they were given', { limitMiB: 4096, growthMiB: 300 }, 310],
  ['after 128 MiB, if they were given less', { limitMiB: 4096, growthMiB: 64 }, 138],
  ['soon after, if they hold 100 times their message', { limitMiB: 128, heldBytes: 1e6 }, 90],
  ["at half of what was free, if the service's own data fills the heap", { limitMiB: 128, ownMiB: 100 }, 114],
  ["at the same half, if the service's own data is near the limit", { limitMiB: 128, ownMiB: 124 }, 126],
  ['after 1/64 of the limit, if garbage makes the heap seem beyond it', { limitMiB: 128, ownMiB: 140 }, 142],
])('Hung calls stop %s', (_title, setup, usedMiB) => {
  const world = rig(setup)
  world.fill()
  expect(world.usedMiB()).toBe(usedMiB)
})

it.each([128, 4096])('Calls that hold nothing never wait in a heap of %i MiB', (limitMiB) => {
  expect(rig({ limitMiB, heldBytes: 0 }).fill()).toBe(50_000)
})

it('Each call that ends makes room for one more, although its memory is not collected yet', () => {
  const { calls, open, fill } = rig({ limitMiB: 128 })
  fill()
  const begun = open.splice(0, 100).map(({ call }) => (calls.onSettled(call), fill()))
  expect(new Set(begun)).toEqual(new Set([1]))
})

it('Promises that were collected without settling no longer count', async () => {
  const { calls, open, fill } = rig({ limitMiB: 128 })
  fill()
  open.length = 0
  expect(calls.hasRoom).toBe(false)
  setFlagsFromString('--expose-gc')
  await setImmediate()
  runInNewContext('gc')()
  await expect.poll(() => calls.hasRoom, { timeout: 30_000 }).toBe(true)
})

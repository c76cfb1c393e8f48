/** Properties of the rule for pending calls. No seed reaches it, since the simulator has no heap. */
import * as fc from 'fast-check'
import { expect, it, onTestFinished, vi } from 'vitest'
import { PendingCalls } from '../../../../src/features/shared/intake/pending-calls.ts'

const MIB = 1024 * 1024

/**
 * A heap in which a call that ends leaves garbage. As in V8, a collection comes halfway between what the last one left
 * and the limit.
 */
function modelledHeap(limitBytes, ownBytes) {
  const heap = { liveBytes: ownBytes, garbageBytes: 0, leftBytes: ownBytes, peakBytes: ownBytes }
  function read() {
    const usedBytes = heap.liveBytes + heap.garbageBytes
    return { usedBytes, totalBytes: usedBytes, limitBytes }
  }
  function allocate(bytes) {
    heap.peakBytes = Math.max(heap.peakBytes, (heap.liveBytes += bytes))
    if (2 * read().usedBytes > heap.leftBytes + limitBytes)
      Object.assign(heap, { garbageBytes: 0, leftBytes: heap.liveBytes })
  }
  const clock = { now: 0 }
  const calls = new PendingCalls({ now: () => clock.now, heap: read })
  const open = []
  /** Returns whether the call has begun. */
  function begin(estimate, heldBytes) {
    if (!calls.hasRoom) return false
    const promise = new Promise(() => {})
    open.push({ promise, heldBytes, call: calls.add(promise, estimate) })
    allocate(heldBytes)
    return true
  }
  /** Ends the oldest calls, or those from the given index. */
  function end(count, from = 0) {
    for (const { call, heldBytes } of open.splice(from, count)) {
      calls.onSettled(call)
      heap.liveBytes -= heldBytes
      heap.garbageBytes += heldBytes
    }
  }
  /** As {@link begin}, for a message that waits for up to a minute. */
  function wait(estimate, heldBytes) {
    for (const until = clock.now + 60_000; clock.now < until; clock.now += 1000)
      if (begin(estimate, heldBytes)) return true
    return false
  }
  return { heap, clock, allocate, begin, wait, end }
}

const heaps = fc.record({
  limitBytes: fc.integer({ min: 64, max: 512 }).map((mib) => mib * MIB),
  ownShare: fc.integer({ min: 5, max: 90 }).map((percent) => percent / 100),
})
/** Half of the messages are as small as an ID. */
const estimates = fc.oneof(fc.constant(1040), fc.integer({ min: 1040, max: 100_000 }))

it('Hung calls never exhaust a heap that has room for 40 of them, whatever each holds beyond its message', async () => {
  const property = fc.property(heaps, estimates, fc.integer({ min: 40, max: 2000 }), (setup, estimate, fitting) => {
    const { limitBytes, ownShare } = setup
    const { heap, wait } = modelledHeap(limitBytes, limitBytes * ownShare)
    while (heap.peakBytes < limitBytes && wait(estimate, (limitBytes * (1 - ownShare)) / fitting));
    expect(heap.peakBytes).toBeLessThan(limitBytes)
  })
  await fc.assert(property)
})

it('Nor do calls that end more slowly than they begin', async () => {
  const paces = fc.record({ fitting: fc.integer({ min: 100, max: 1000 }), ending: fc.integer({ min: 1, max: 9 }) })
  const property = fc.property(heaps, estimates, paces, ({ limitBytes, ownShare }, estimate, { fitting, ending }) => {
    const { heap, clock, begin, end } = modelledHeap(limitBytes, limitBytes * ownShare)
    for (let round = 0; round < 1200 && heap.peakBytes < limitBytes; round++, clock.now += 100, end(ending))
      for (let call = 0; call < 10; call++) begin(estimate, (limitBytes * (1 - ownShare)) / fitting)
    expect(heap.peakBytes).toBeLessThan(limitBytes)
  })
  const creeping = [{ limitBytes: 256 * MIB, ownShare: 0.05 }, 1040, { fitting: 100, ending: 9 }] as const
  await fc.assert(property, { numRuns: 40, examples: [[...creeping]] })
})

it('Nor do hung calls that arrive in bursts of quick ones', async () => {
  const bursts = fc.record({
    fitting: fc.integer({ min: 300, max: 600 }),
    quick: fc.integer({ min: 1, max: 10 }),
    every: fc.integer({ min: 1, max: 3 }),
  })
  const property = fc.property(heaps, estimates, bursts, ({ limitBytes }, estimate, { fitting, quick, every }) => {
    const { heap, clock, begin, end } = modelledHeap(limitBytes, 0)
    let hung = 0
    for (let round = 0; round < 1.5 * fitting * every && heap.peakBytes < limitBytes; round++, clock.now += 100) {
      if (round % every === 0 && begin(estimate, limitBytes / fitting)) hung++
      for (let call = 0; call < quick; call++) begin(estimate, estimate)
      end(quick, hung)
    }
    expect(heap.peakBytes).toBeLessThan(limitBytes)
  })
  const small = { limitBytes: 64 * MIB, ownShare: 0 }
  const growsBetweenEqualReadings = [small, 1040, { fitting: 100, quick: 7, every: 3 }]
  const readsOnlyQuickCalls = [small, 1040, { fitting: 450, quick: 7, every: 3 }]
  const neverUsesTheLeastShare = [{ limitBytes: 308 * MIB, ownShare: 0 }, 82_041, { fitting: 469, quick: 5, every: 1 }]
  const examples = [growsBetweenEqualReadings, readsOnlyQuickCalls, neverUsesTheLeastShare]
  await fc.assert(property, { numRuns: 40, examples })
})

it("A batch that needs under half of the free heap fills, whenever the service's own data has loaded", async () => {
  const batches = fc.record({ size: fc.integer({ min: 2, max: 2000 }), loadsAt: fc.nat(), percent: fc.nat(45) })
  const property = fc.property(heaps, estimates, batches, ({ limitBytes, ownShare }, estimate, batch) => {
    const { allocate, begin } = modelledHeap(limitBytes, 0)
    const batchBytes = Math.min(120 * MIB, (limitBytes * (1 - ownShare) * batch.percent) / 100)
    // The limit of 128 MiB goes by all growth, once the estimate is above a quarter of it.
    const size = Math.min(batch.size, Math.floor((32 * MIB) / estimate))
    let begun = 0
    for (let index = 0; index < size; index++) {
      if (index === batch.loadsAt % size) allocate(limitBytes * ownShare)
      if (begin(estimate, batchBytes / size)) begun++
    }
    expect(begun).toBe(size)
  })
  await fc.assert(property)
})

it('A batch of light calls fills beside a cache that fills as gradually', async () => {
  const batches = fc.record({ size: fc.integer({ min: 100, max: 1000 }), percent: fc.integer({ min: 50, max: 72 }) })
  const property = fc.property(heaps, batches, ({ limitBytes }, { size, percent }) => {
    const { allocate, wait } = modelledHeap(limitBytes, 0)
    let begun = 0
    for (let index = 0; index < 2 * size; index++) {
      if (index < size) allocate((limitBytes * percent) / 100 / size)
      if (wait(1040, 1040)) begun++
    }
    expect(begun).toBe(2 * size)
  })
  await fc.assert(property)
})

it('Long polls that come and go are all taken while a cache fills', async () => {
  const loads = fc.record({ polls: fc.integer({ min: 1, max: 500 }), percent: fc.integer({ min: 50, max: 85 }) })
  const property = fc.property(heaps, loads, ({ limitBytes }, { polls, percent }) => {
    const { allocate, begin, end } = modelledHeap(limitBytes, 0)
    let refused = 0
    for (let round = 0; round < 100; round++) {
      if (round >= 3) end(polls)
      allocate((limitBytes * percent) / 100 / 100)
      for (let call = 0; call < polls; call++) if (!begin(1040, 1040)) refused++
    }
    expect(refused).toBe(0)
  })
  // With 64 to 126 polls, the heap is read once in each round, and always at the same number of calls.
  const limit = { limitBytes: 64 * MIB, ownShare: 0 }
  const examples = [64, 100, 126].map((polls) => [limit, { polls, percent: 85 }])
  await fc.assert(property, { numRuns: 40, examples })
})

it('A debouncer that a nearly full heap has stopped goes on once its promises are collected', () => {
  const cleanups = []
  vi.stubGlobal('FinalizationRegistry', function (cleanup) {
    return { register: (_promise, call) => cleanups.push(() => cleanup(call)) }
  })
  onTestFinished(() => vi.unstubAllGlobals())
  const { allocate, begin } = modelledHeap(128 * MIB, 100 * MIB)
  let dropped = 0
  for (; dropped < 1000 && begin(1040, 0); dropped++) allocate(30_000)
  expect(dropped).toBeLessThan(1000)
  for (const cleanup of cleanups) cleanup()
  expect(Array.from({ length: 1000 }, () => begin(1040, 0))).not.toContain(false)
})

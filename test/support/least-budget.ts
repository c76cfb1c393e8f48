import { onTestFinished } from 'vitest'
import { AMPLE_BUDGET, budgetFor } from '../../src/protocol/tools/memory.ts'

/** Gives simulated members a budget of 32 MiB until the test ends, since filling the usual 256 takes seconds. */
export function useLeastBudget(): void {
  const ample = { ...AMPLE_BUDGET }
  Object.assign(AMPLE_BUDGET, budgetFor({ heapBytes: 64 * 1024 * 1024, containerBytes: Infinity }))
  onTestFinished(() => void Object.assign(AMPLE_BUDGET, ample))
}

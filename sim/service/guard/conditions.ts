/** Warns when one of the test's conditions reads the real clock, since its verdict then has nothing to do with virtual time. */
import { presentFinalCondition, presentOwner } from '../owner.ts'
import { callerOutsideRollcall, packageOf } from './caller.ts'
import { mayWarn, warnOnce } from './warn.ts'

/** They time their assertions, mocks and console output. */
const TEST_TOOLS = /^(?:@vitest\/|@jest\/|jest-|(?:vitest|expect|chai)$)/

/** Conditions run after every event, so the synchronous ones do without an async context. */
let running: string | undefined

/** The same synchronous condition. `label` completes "The condition ...". */
export function asCondition<Result>(label: string, test: () => Result): () => Result {
  return () => {
    const outer = running
    running = label
    try {
      return test()
    } finally {
      running = outer
    }
  }
}

export function presentCondition(): string | undefined {
  return running ?? presentFinalCondition()
}

/** Call it when any code reads a clock. */
export function warnInCondition(api: string): void {
  const label = presentOwner() === undefined ? presentCondition() : undefined
  if (label === undefined) return
  const key = `the clock in ${label}`
  if (!mayWarn(key)) return
  const file = callerOutsideRollcall()
  if (file === undefined || file.startsWith('node:') || TEST_TOOLS.test(packageOf(file) ?? '')) return
  warnOnce(
    key,
    `The condition ${label} read the real clock with ${api}, so its verdict may be wrong. Only a service's top-level methods ` +
      "and sim.call() get the host's time. Add such a method, or use sim.now.",
  )
}

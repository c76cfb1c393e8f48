import { afterEach, beforeEach, type MockInstance, vi } from 'vitest'
import { takeWarnings } from '../../../sim/service/guard/warn.ts'

/** Returns the list of the running test's process warnings, which are not printed. Each test starts as if none had been given. */
export function collectWarnings(): readonly string[] {
  const warnings: string[] = []
  let spy: MockInstance
  beforeEach(() => {
    takeWarnings()
    warnings.length = 0
    spy = vi.spyOn(process, 'emitWarning').mockImplementation((message) => void warnings.push(String(message)))
  })
  afterEach(() => spy.mockRestore())
  return warnings
}

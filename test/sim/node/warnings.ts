import { afterEach, beforeEach, type MockInstance, vi } from 'vitest'
import { takeWarnings } from '../../../sim/service/guard/warn.ts'

/** On an untested version of Node, every test would get this one. */
const UNTESTED = `not tested on Node ${Number.parseInt(process.versions.node, 10)}.`

/** Returns the list of the running test's process warnings, which are not printed. Each test starts as if none had been given. */
export function collectWarnings(): readonly string[] {
  const warnings: string[] = []
  let spy: MockInstance
  beforeEach(() => {
    takeWarnings()
    warnings.length = 0
    spy = vi.spyOn(process, 'emitWarning').mockImplementation((message) => {
      if (!String(message).includes(UNTESTED)) warnings.push(String(message))
    })
  })
  afterEach(() => spy.mockRestore())
  return warnings
}

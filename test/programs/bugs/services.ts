/** Small services with one classic bug each. `options(buggy)` is the property, and `proof` a scenario that shows the bug. */
import '../../../sim/node/index.ts'
import { readdirSync } from 'node:fs'
import { parse } from 'node:path'
import { checkProperty } from '../../../sim/index.ts'

const FOLDER = new URL('services/', import.meta.url)

export const SERVICES = await Promise.all(
  readdirSync(FOLDER).map(async (file) => ({ name: parse(file).name, ...(await import(new URL(file, FOLDER).href)) })),
)

/** Whether one of the service's own conditions fails. Any other failure is thrown. */
export async function showsBug(options): Promise<boolean> {
  try {
    await checkProperty({ shrinkRuns: 0, ...options })
    return false
  } catch (error) {
    const conditions = { ...options.invariants, ...options.finally }
    if (error.code === 'PROPERTY_FAILED' && error.counterexample.failure.checker in conditions) return true
    throw error
  }
}

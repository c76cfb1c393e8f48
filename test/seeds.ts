/** The seeds of release tests and full runs. They follow from the version, so one tree always gets the same verdict. */
import { read } from './repository.ts'

/** Each version gets a thousand seeds of its own. */
export function seedOfVersion(version: string): number {
  const [major = 0, minor = 0, patch = 0] = version.split(/\D/, 3).map(Number)
  return ((major * 1000 + minor) * 100 + patch) * 1000 + 1
}

/** The search tier sets `ROLLCALL_SEED` to a fresh seed. */
export const FIRST_SEED: number = Number(
  process.env['ROLLCALL_SEED'] || seedOfVersion(JSON.parse(read('package.json')).version),
)

/** How many scenarios a long property plays in a full run. The search tier sets `ROLLCALL_SEEDS` to more. */
export const PROPERTY_RUNS: number = Number(process.env['ROLLCALL_SEEDS'] || 100)

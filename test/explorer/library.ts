/** The build that is explored. Node loads it directly: through the test runner, a run would take twice as long. */
import type { Simulation } from '../../sim/index.ts'
import type { bounds } from '../../src/index.ts'
import { folderOf, loadFrom } from '../compatibility/builds.ts'

export interface Library {
  readonly Simulation: typeof Simulation
  readonly bounds: typeof bounds
}

/** Takes `current`, a release or a built folder. */
export function loadLibrary(build: string = 'current'): Library {
  const root = folderOf('build', build)
  return { Simulation: loadFrom(root, 'rollcall/sim').Simulation, bounds: loadFrom(root).bounds }
}

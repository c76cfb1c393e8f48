/** What a scene is, and what it can do. */
import type { Processes } from './processes.ts'
import type { SceneName } from './settings.ts'
import type { Expectation } from './watch.ts'

export const ALL = ['api', 'web', 'jobs', 'mail', 'auth'] as const

/** The member whose view is printed. */
export const VIEWER = 'api'

export interface Stage {
  /** True if the scene is to go wrong, so that somebody does not see what is expected. */
  readonly sabotaged: boolean
  readonly processes: Processes
  /** Performs something and waits until everybody has seen what is expected. Throws {@link Unseen} if somebody has not. */
  readonly act: (expectations: readonly Expectation[], perform: () => Promise<void> | void) => Promise<void>
  /** Prints a line with its time since the scene began. */
  readonly say: (atMs: number, text: string) => void
}

export interface Scene {
  readonly name: SceneName
  readonly text: string
  /** What holds once `play` has resolved. */
  readonly check: string
  /** The member that may be suspected. The first suspicion and recovery are printed. */
  readonly suspect?: string
  readonly play: (stage: Stage) => Promise<void>
}

/** Some members did not see what was expected: one line for each. */
export class Unseen extends Error {
  readonly lines: readonly string[]

  constructor(lines: readonly string[]) {
    super(lines.join('; '))
    this.lines = lines
  }
}

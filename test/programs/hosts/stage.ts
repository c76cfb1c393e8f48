/**
 * Where the scenarios of this folder are played: hosts with a member each, called `m0`, `m1` and so on, at 10.0.0.1, 10.0.0.2 and so
 * on. `VirtualStage` is the simulator; `RealStage` has network namespaces of Linux, with a process in each. Faults are brought by the
 * same calls, with the same arguments.
 */
import type { Simulation } from '../../../sim/index.ts'
import type { ClusterOptions } from '../../../src/index.ts'

export type Faults = Pick<Simulation, 'addresses' | 'translate' | 'disconnect' | 'cut' | 'network' | 'crash'> & { restart(name: string): void }

export type OptionsOf = (host: string) => Partial<ClusterOptions<unknown>>

export interface Stage extends Faults {
  /** Lets this much time pass. */
  run(forMs: number): Promise<void>
  /** Whom the member on this host lists: `name@address`, sorted. */
  list(host: string): readonly string[]
  /** How often the member on this host has told that another joined or left. */
  count(host: string, event: 'join' | 'leave', about: string): number
  /** The messages of its warnings. */
  warnings(host: string): readonly string[]
}

/** Resolves once the test holds; rejects, with what the hosts see, if it does not in time. */
export async function until(stage: Stage, hosts: readonly string[], test: () => boolean, withinMs: number): Promise<void> {
  for (let ms = 0; !test(); ms += STEP_MS) {
    if (ms >= withinMs) throw new Error(`not within ${withinMs} ms:\n${hosts.slice(0, SHOWN).map((host) => `  ${host} lists ${stage.list(host).join(' ')}`).join('\n')}`)
    await stage.run(STEP_MS)
  }
}

const STEP_MS = 250

/** So many lists say enough. */
const SHOWN = 4

/** Throws with these words unless it is true. */
export function demand(isTrue: boolean, words: string): void {
  if (!isTrue) throw new Error(words)
}

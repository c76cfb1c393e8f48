/** What a property search keeps of a run. */
import type { Settings } from '../../src/protocol/settings/settings.ts'
import { refuseIf } from '../kernel/errors.ts'
import { type Exercised, exercisedBy } from '../play/exercised.ts'
import { FAULT_TABLE } from '../play/fault-table.ts'
import type { Run } from '../play/run.ts'
import { PROPERTY_FAULTS, type SearchFault } from '../scenario/constraints.ts'
import type { Property } from './options.ts'
import { memberSettings } from './settings.ts'

/** Plain data, since it crosses between threads. */
export interface RunSummary {
  readonly hasPassed: boolean
  /** Whether a member removed another as failed. */
  readonly hasRemoval: boolean
  readonly exercised: Exercised
  /** Those of {@link countedFaults} that occurred. */
  readonly faults: readonly SearchFault[]
  /** The settings that programs chose. Undefined without programs, and after a failure. */
  readonly programSettings: readonly Settings[] | undefined
}

/** Throws `SIMULATION_OPTIONS` if a condition was not written correctly, since the run then proves nothing. */
export function summarize<S, M>(run: Run<S, M>, property: Property<S, M>): RunSummary {
  refuseIf([...run.conditions.problems], 'the conditions of checkProperty have')
  const { report, sim } = run
  return {
    hasPassed: report.outcome.ok,
    hasRemoval: report.stats.membership.leaves.failed > 0,
    exercised: exercisedBy(run, property.faults),
    faults: countedFaults(property).filter((fault) => FAULT_TABLE[fault].occurred(run)),
    programSettings: report.outcome.ok && property.program !== undefined ? memberSettings(sim) : undefined,
  }
}

/** The requested faults, and for a replay every fault. */
export function countedFaults<S, M>({ faults, replay }: Property<S, M>): readonly SearchFault[] {
  return replay === undefined ? faults : [...new Set([...PROPERTY_FAULTS, ...faults])]
}

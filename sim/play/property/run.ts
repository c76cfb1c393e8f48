/** One run of a property. */
import { types } from 'node:util'
import { refuseIf } from '../../kernel/errors.ts'
import type { Scenario } from '../../scenario/scenario.ts'
import type { Simulation } from '../../simulation/simulation.ts'
import type { Call } from '../calls.ts'
import { play, PLAY_FIELDS, type PlayOptions } from '../play.ts'
import type { PlayFailure, PlayReport } from '../report.ts'
import { Conditions } from './conditions.ts'
import type { Property } from './options.ts'

export interface CallCounts {
  made: number
  succeeded: number
}

export interface Run<S, M> extends PlayReport {
  readonly scenario: Scenario
  /** Kept so that the report shows this very run, even if it cannot be repeated. */
  readonly sim: Simulation<S, M>
  readonly conditions: Conditions<S, M>
  readonly calls: CallCounts
}

export type FailedRun<S, M> = Run<S, M> & { readonly outcome: PlayFailure }

export function hasFailed<S, M>(run: Run<S, M>): run is FailedRun<S, M> {
  return !run.outcome.ok
}

/** What the failed condition threw, if anything. */
export function causeOf<S, M>({ outcome, conditions }: FailedRun<S, M>): unknown {
  return outcome.checker === undefined ? undefined : conditions.thrown.get(outcome.checker)
}

export async function runScenario<S, M>(
  property: Property<S, M>,
  scenario: Scenario,
  onTrace?: (line: string) => void,
): Promise<Run<S, M>> {
  const shared: PlayOptions<S, M> = Object.fromEntries(Object.entries(property).filter(([name]) => name in PLAY_FIELDS))
  const conditions = new Conditions(property)
  const calls = { made: 0, succeeded: 0 }
  let sim!: Simulation<S, M>
  const report = await play<S, M>(scenario, {
    ...shared,
    invariants: undefined,
    finally: conditions.finals(),
    call: property.call && counting(property.call, calls),
    onSimulation: (created) => {
      sim = created
      sim.history.isProperty = true
      if (onTrace !== undefined) sim.on('trace', onTrace)
      conditions.watch(sim)
      property.onSimulation?.(sim)
    },
  })
  refuseIf([...conditions.problems], 'the conditions of checkProperty have')
  return { ...report, scenario, sim, conditions, calls }
}

function counting<S>(call: Call<S>, counts: CallCounts): Call<S> {
  return (...parameters) => {
    counts.made++
    const result = call(...parameters)
    if (types.isPromise(result))
      result.then(
        () => counts.succeeded++,
        () => undefined,
      )
    else counts.succeeded++
    return result
  }
}

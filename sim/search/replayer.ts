/** Runs the scenarios of a failure again. A swarm does that in a worker thread where runs leak memory. */
import { isError } from '../../src/input/realm.ts'
import { drawLines } from '../kernel/random.ts'
import { type RunOptions, shownTo } from '../play/options.ts'
import { runScenario } from '../play/play.ts'
import type { Outcome } from '../play/report.ts'
import { announceRerun } from '../play/reruns.ts'
import { causeOf, hasFailed, loadFailureOf, type Run } from '../play/run.ts'
import type { Scenario } from '../scenario/scenario.ts'
import type { Simulation } from '../simulation/simulation.ts'
import { TwoTraces } from '../simulation/twice.ts'
import { isCertainMistake } from './mistakes.ts'

/** What tells two runs apart. Plain data, since it crosses between threads. */
export interface Replayed {
  readonly scenario: Scenario
  readonly outcome: Outcome
  readonly traceHash: string
  /** The type of what the failed condition threw, such as `AssertionError`. Undefined if that is not known. */
  readonly causeType?: string | undefined
  /** Whether it failed because the user's code did not load. */
  readonly failedToLoad?: boolean | undefined
  /** Whether the test misused the simulator, or the service used an API that is not simulated. */
  readonly isMistake?: boolean | undefined
  /** By how much its waits delayed its steps. */
  readonly delayMs?: number | undefined
  /** When all members first listed each other, if they did. */
  readonly formedAtMs?: number | undefined
}

export interface Replayer<Result extends Replayed = Replayed> {
  /**
   * Undefined if the run could not be set up or did not return, which must not hide the failure that was already found.
   * `patienceMs` shortens the wait for open calls at the end.
   */
  play(scenario: Scenario, patienceMs?: number): Promise<Result | undefined>
  /** Runs the scenario twice with its trace, and says where the two differ. */
  compare(scenario: Scenario): Promise<string>
}

/** The result of a run in this thread. */
export interface LocalReplay<S, M> extends Replayed {
  readonly run: Run<S, M>
}

export function localReplayer<S, M>(options: RunOptions<S, M> = {}): Replayer<LocalReplay<S, M>> {
  return {
    play: (scenario, patienceMs) => replayOnce(scenario, options, patienceMs).catch(() => undefined),
    compare: (scenario) => compareRuns(scenario, options).catch(() => 'Two more runs could not be set up.'),
  }
}

export function replayOf<S, M>(run: Run<S, M>): LocalReplay<S, M> {
  const { outcome, traceHash } = run.report
  const cause = hasFailed(run) ? causeOf(run) : undefined
  const causeType = isError(cause) ? cause.name : typeof cause
  const [failedToLoad, isMistake] = [loadFailureOf(run) !== undefined, isCertainMistake(run)]
  return {
    run,
    scenario: run.scenario,
    outcome,
    traceHash,
    causeType,
    failedToLoad,
    isMistake,
    delayMs: run.timetable.delayMs,
  }
}

async function replayOnce<S, M>(
  scenario: Scenario,
  options: RunOptions<S, M>,
  patienceMs?: number,
): Promise<LocalReplay<S, M>> {
  let formedAtMs = scenario.members === 1 || scenario.warm === true ? 0 : undefined
  const watch = (sim: Simulation<S, M>): void => {
    const views = sim.views(() => true)
    const look = (): void => {
      if (formedAtMs === undefined && !sim.awaitsStart && views.holds()) formedAtMs = sim.now
    }
    sim.on('join', look).on('update', look).on('recover', look).on('leave', look)
  }
  announceRerun(scenario, options, 'investigation')
  const run = await runScenario(scenario, shownTo(watch, options), { patienceMs })
  return { ...replayOf(run), formedAtMs }
}

async function compareRuns<S, M>(scenario: Scenario, options: RunOptions<S, M>): Promise<string> {
  const traces = new TwoTraces()
  const traced = (listen: (line: string) => void): Promise<Run<S, M>> => {
    announceRerun(scenario, options, 'comparison')
    return runScenario(
      scenario,
      shownTo((sim) => sim.on('trace', listen), options),
    )
  }
  const first = await traced((line) => traces.first(line))
  const second = await traced((line) => traces.second(line))
  const [one, other] = [first.report.traceHash, second.report.traceHash]
  if (one === other) return `Two more runs, in one thread, are identical: ${one}.${traces.causes}`
  const where = traces.where(drawLines(first.sim.draws), drawLines(second.sim.draws))
  return `Two more runs (${one}, then ${other}) differ ${where}`
}

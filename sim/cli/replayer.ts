/** Replays the scenarios of a failure: in this thread, or in a recycled worker where runs leak memory. */
import { drawLines } from '../kernel/random.ts'
import type { RunOptions } from '../play/options.ts'
import { play } from '../play/play.ts'
import type { PlayReport } from '../play/report.ts'
import { reportHtml } from '../report/html.ts'
import type { Scenario } from '../scenario/scenario.ts'
import type { Simulation } from '../simulation/simulation.ts'
import { TwoTraces } from '../simulation/twice.ts'
import { shownTo } from './service.ts'
import type { WorkerThread } from './thread.ts'

type Replayed = Pick<PlayReport, 'outcome' | 'traceHash'>

export interface Replayer {
  play(scenario: Scenario): Promise<Replayed>
  /** The HTML report. */
  report(scenario: Scenario): Promise<string>
  /** See {@link comparedTwice}. */
  compare(scenario: Scenario): Promise<string>
}

/** Asks a worker to call a method of its replayer. */
export interface ReplayRequest {
  readonly method: keyof Replayer
  readonly scenario: Scenario
}

export function localReplayer(options: RunOptions<unknown> = {}, replayArguments = ''): Replayer {
  return {
    play: (scenario) => play(scenario, options),
    compare: (scenario) => comparedTwice(scenario, options),
    async report(scenario) {
      let played: Simulation<unknown> | undefined
      await play(
        scenario,
        shownTo((sim) => (played = sim), options),
      )
      return played === undefined ? '' : reportHtml(Object.assign(played.history, { replayArguments }))
    },
  }
}

export function workerReplayer(thread: WorkerThread): Replayer {
  async function call<Value>(request: ReplayRequest, onDeath: (reason: string) => Value): Promise<Value> {
    const reply = await thread.request<{ readonly value: Value }>(request)
    return typeof reply === 'string' ? onDeath(reply) : reply.value
  }
  const crashed = (message: string): Replayed => ({
    outcome: { ok: false, kind: 'crash', message, atMs: 0 },
    traceHash: '',
  })
  return {
    play: (scenario) => call({ method: 'play', scenario }, crashed),
    compare: (scenario) => call({ method: 'compare', scenario }, (reason) => `In two more runs, ${reason}.`),
    report: (scenario) =>
      call({ method: 'report', scenario }, (reason) => {
        throw new Error(reason)
      }),
  }
}

/** Plays a scenario twice with its trace, and says in which line the two traces first differ. */
export async function comparedTwice(scenario: Scenario, options: RunOptions<unknown> = {}): Promise<string> {
  const traces = new TwoTraces()
  const traced = async (
    listen: (line: string) => void,
  ): Promise<{ readonly hash: string; readonly draws: readonly string[] }> => {
    let played: Simulation<unknown> | undefined
    const { traceHash: hash } = await play(
      scenario,
      shownTo((sim) => (played = sim.on('trace', listen)), options),
    )
    return { hash, draws: drawLines(played?.draws ?? []) }
  }
  const first = await traced((line) => traces.first(line))
  const second = await traced((line) => traces.second(line))
  if (first.hash === second.hash) return `Two more runs, in one thread, are identical: ${first.hash}.${traces.causes}`
  return `Two more runs (${first.hash}, then ${second.hash}) differ ${traces.where(first.draws, second.draws)}`
}

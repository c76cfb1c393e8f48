/** The replayer of a swarm: in this thread, or in a recycled worker where runs leak memory. */
import type { WorkerThread } from '../parallel/thread.ts'
import type { RunOptions } from '../play/options.ts'
import { replayScenario } from '../play/play.ts'
import { reportHtml } from '../report/html.ts'
import type { Scenario } from '../scenario/scenario.ts'
import { localReplayer, type Replayed, type Replayer } from '../search/replayer.ts'

/** Its results are plain data. */
export interface SwarmReplayer extends Replayer {
  /** The HTML report. */
  report(scenario: Scenario): Promise<string>
}

/** Asks a worker to call a method of its replayer. */
export interface ReplayRequest {
  readonly method: keyof SwarmReplayer
  readonly scenario: Scenario
  readonly patienceMs?: number | undefined
}

export function inlineReplayer(options: RunOptions<unknown> = {}, replayArguments = ''): SwarmReplayer {
  const replayer = localReplayer(options)
  return {
    ...replayer,
    async play(scenario, patienceMs) {
      const result = await replayer.play(scenario, patienceMs)
      if (result === undefined) return undefined
      const { run: _run, ...data } = result
      return data
    },
    async report(scenario) {
      const { sim } = await replayScenario(scenario, options)
      return reportHtml(Object.assign(sim.history, { replayArguments }))
    },
  }
}

export function workerReplayer(thread: WorkerThread): SwarmReplayer {
  async function call<Value>(request: ReplayRequest, onDeath: (reason: string) => Value): Promise<Value> {
    const reply = await thread.request<{ readonly value: Value }>(request)
    return typeof reply === 'string' ? onDeath(reply) : reply.value
  }
  return {
    play: (scenario, patienceMs) =>
      call<Replayed | undefined>({ method: 'play', scenario, patienceMs }, () => undefined),
    compare: (scenario) => call({ method: 'compare', scenario }, (reason) => `In two more runs, ${reason}.`),
    report: (scenario) =>
      call({ method: 'report', scenario }, (reason) => {
        throw new Error(reason)
      }),
  }
}

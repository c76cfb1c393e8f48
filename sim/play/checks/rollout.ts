/** What an orchestrator holds against a process. With the option `rollout` it fails the run, and without it is a warning. */
import type { SimulationErrorCode } from '../../kernel/errors.ts'
import { durationText } from '../../report/words.ts'
import type { Simulation } from '../../simulation/simulation.ts'

type Problem = 'ready' | 'grace' | 'exit'

/** A shell reports the second for a process that `SIGTERM` has ended. */
const CLEAN_EXIT_CODES: readonly number[] = [0, 143]

const GRACE_REMEDY =
  'Its SIGTERM handler should leave the cluster, and then exit or close what keeps the process alive.'

/** Tests match this text. */
export const KILL_WARNING: string = `A process was killed at the end of its grace period. ${GRACE_REMEDY}`

const PROBLEMS: Readonly<Record<Problem, { readonly code: SimulationErrorCode; readonly advice: string }>> = {
  ready: {
    code: 'SIMULATION_NOT_REACHED',
    advice: 'A real rollout would stall. Check what the process waits for, and what rollout.ready tests.',
  },
  grace: { code: 'SIMULATION_NOT_REACHED', advice: GRACE_REMEDY },
  exit: {
    code: 'SIMULATION_CHECK',
    advice: 'A clean stop exits with 0 or 143. Look for an error or a timeout in the shutdown.',
  },
}

export class RolloutVerdict<S, M> {
  /** The first of each kind. */
  readonly warnings: Map<Problem, string> = new Map()
  /** Whether the course of the run has depended on when a process counts as ready. */
  hasAwaitedReadiness = false
  readonly #sim: Simulation<S, M>
  readonly #isStrict: boolean

  constructor(sim: Simulation<S, M>, isStrict: boolean) {
    this.#sim = sim
    this.#isStrict = isStrict
  }

  /** Must be called when a process that was told to stop has ended. */
  stopped(host: string, sinceMs: number, graceMs: number): void {
    const { status, wasExcused } = this.#sim.processOf(host)
    if (status.signal === 'SIGKILL' && this.#sim.now >= sinceMs + graceMs)
      this.#report('grace', `${host} was killed at the end of its grace period of ${durationText(graceMs)}`)
    else if (!CLEAN_EXIT_CODES.includes(status.exitCode ?? 0) && !wasExcused)
      this.#report('exit', `${host} exited with code ${status.exitCode} when it was told to stop`)
    else if ((status.signal ?? 'SIGTERM') !== 'SIGTERM' && !this.#wasKilledByTest(host, sinceMs))
      this.#report('exit', `${host} ended by ${status.signal} when it was told to stop`)
  }

  #wasKilledByTest(host: string, sinceMs: number): boolean {
    return this.#sim.record.steps.some(
      (step) => (step.do === 'crash' || step.do === 'vanish') && step.host === host && step.atMs >= sinceMs,
    )
  }

  neverReady(host: string, withinMs: number, obstacle: string): void {
    this.#report('ready', `${host} did not become ready in ${withinMs / 1000} s without faults: ${obstacle}`)
  }

  #report(problem: Problem, finding: string): void {
    const { code, advice } = PROBLEMS[problem]
    if (this.#isStrict) return this.#sim.fail(code, `${finding}. ${advice}`, { checker: `rollout-${problem}` })
    if (this.warnings.has(problem)) return
    const example = `With seed ${this.#sim.seed}, ${finding}.`
    const text = problem === 'grace' ? `${KILL_WARNING} ${example}` : `${example} ${advice}`
    this.warnings.set(problem, `${text} Add the option rollout to make that a failure.`)
  }
}

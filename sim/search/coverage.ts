/** Counts what the runs of a property exercised. */
import { withoutSecrets } from '../kernel/secrets.ts'
import { counted } from '../scenario/sentences.ts'
import type { PropertyFault, SearchFault } from '../scenario/constraints.ts'
import {
  combined,
  type Exercised,
  extentLines,
  NOTHING_EXERCISED,
  refusedAddresses,
  sparedFaults,
  untriedFaults,
  untriedLines,
  warningLines,
} from '../play/exercised.ts'
import type { Property } from './options.ts'
import { countedFaults, type RunSummary } from './summary.ts'

/** What a property test exercised. Runs for shrinking are not counted. */
export interface PropertyCoverage {
  /** The number of scenarios that were run. One that `timeLimitMs` cut short is not counted. */
  readonly runs: number
  /**
   * For each requested fault, the runs in which it occurred. For a replay, every fault that occurred.
   */
  readonly faults: Readonly<Partial<Record<SearchFault, number>>>
  /** The runs in which a member removed another as failed. */
  readonly runsWithRemoval: number
  /** The invocations of `call`, over all runs. */
  readonly calls: {
    /** How often it was invoked. */
    readonly made: number
    /** How often it returned or resolved. */
    readonly succeeded: number
    /** The calls that were still open when their run ended. */
    readonly unsettled: number
  }
  /** The longest time for which a link was blocked, or a host was stalled, disconnected, or down before a restart. */
  readonly longestOutageMs: number
  /** The runs in which an open TCP connection was reset or timed out. */
  readonly runsWithBrokenConnection: number
  /** For each backend, the kinds of faults that only other hosts met. Empty for a replay. */
  readonly spared: Readonly<Record<string, readonly PropertyFault[]>>
  /** For each invariant, the runs in which it held to the end. */
  readonly invariants: Readonly<Record<string, number>>
  /** For each final condition, the passing runs that checked it. */
  readonly finally: Readonly<Record<string, number>>
  /** For each `sometimes` condition, the runs in which it was true at least once. */
  readonly sometimes: Readonly<Record<string, number>>
  /** The TCP addresses that refused every connection, such as `127.0.0.1:6379`, and host names that never resolved. */
  readonly refused: readonly string[]
  /** The kinds of faults that occurred in no run, requested or not. `cut` stands for one-way cuts. Empty for a replay. */
  readonly untried: readonly PropertyFault[]
  /** The same as a few lines of text. */
  toString(): string
}

export class Coverage<S, M> implements PropertyCoverage {
  runs: number = 0
  readonly faults: Partial<Record<SearchFault, number>>
  runsWithRemoval: number = 0
  calls: PropertyCoverage['calls'] = { made: 0, succeeded: 0, unsettled: 0 }
  readonly invariants: Record<string, number>
  readonly finally: Record<string, number>
  sometimes: Readonly<Record<string, number>>
  longestOutageMs: number = 0
  runsWithBrokenConnection: number = 0
  spared: PropertyCoverage['spared'] = {}
  refused: readonly string[] = []
  untried: readonly PropertyFault[] = []
  readonly #isReplay: boolean
  readonly #countedFaults: readonly SearchFault[]
  #exercised: Exercised = NOTHING_EXERCISED
  #isOutOfTime = false

  constructor(property: Property<S, M>) {
    const isReplay = property.replay !== undefined
    this.#isReplay = isReplay
    this.#countedFaults = countedFaults(property)
    this.faults = zeros(isReplay ? [] : property.faults)
    this.invariants = zeros(Object.keys(property.invariants ?? {}))
    this.finally = zeros(Object.keys(property.finally ?? {}))
    this.sometimes = zeros(Object.keys(property.sometimes ?? {}))
  }

  get exercised(): Exercised {
    return this.#exercised
  }

  /** Whether `timeLimitMs` ended the search before its last run. */
  get isOutOfTime(): boolean {
    return this.#isOutOfTime
  }

  markOutOfTime(): void {
    this.#isOutOfTime = true
  }

  add({ hasPassed, hasRemoval, exercised, faults }: RunSummary): void {
    this.runs++
    if (hasRemoval) this.runsWithRemoval++
    this.#exercise(exercised)
    increment(this.faults, faults)
    if (!hasPassed) return
    increment(this.invariants, Object.keys(this.invariants))
    increment(this.finally, Object.keys(this.finally))
  }

  toString(): string {
    const lines = [`${counted(this.runs, 'run')}, ${this.runsWithRemoval} with a member removed`]
    const groups = { fault: this.faults, always: this.invariants, finally: this.finally, sometimes: this.sometimes }
    for (const [label, counts] of Object.entries(groups)) {
      for (const [name, runs] of Object.entries(counts))
        lines.push(`  ${label} ${JSON.stringify(name)}: ${counted(runs, 'run')}`)
    }
    if (this.calls.made > 0) lines.push(`  ${counted(this.calls.made, 'call')}, ${this.calls.succeeded} succeeded`)
    const text = [
      ...lines,
      ...(this.#isOutOfTime ? ['The time limit ended the search.'] : []),
      ...extentLines(this.#exercised),
      ...untriedLines(this.#exercised, this.#countedFaults),
      ...warningLines(this.#exercised, this.#countedFaults),
    ].join('\n')
    return withoutSecrets(text)
  }

  #exercise(more: Exercised): void {
    // A replay is no search, so what it leaves out is no gap.
    this.#exercised = combined(this.#exercised, this.#isReplay ? { ...more, faults: undefined } : more)
    if (!this.#isReplay) this.untried = untriedFaults(this.#exercised)
    const { calls, sometimes, longestOutageMs, runsWithBrokenConnection } = this.#exercised
    const { made = 0, succeeded = 0, unsettled } = calls ?? {}
    this.calls = { made, succeeded, unsettled: unsettled?.count ?? 0 }
    this.longestOutageMs = longestOutageMs
    this.runsWithBrokenConnection = runsWithBrokenConnection
    if (!this.#isReplay) this.spared = sparedFaults(this.#exercised)
    this.sometimes = { ...this.sometimes, ...sometimes }
    this.refused = refusedAddresses(this.#exercised)
  }
}

function zeros(names: readonly string[]): Record<string, number> {
  return Object.fromEntries(names.map((name) => [name, 0]))
}

function increment(counts: Partial<Record<string, number>>, names: Iterable<string>): void {
  for (const name of names) counts[name] = (counts[name] ?? 0) + 1
}

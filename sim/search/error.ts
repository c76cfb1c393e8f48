/** The error of a property test. */
import { hideSecretsOf } from '../kernel/errors.ts'
import { withoutSecrets } from '../kernel/secrets.ts'
import type { Scenario } from '../scenario/scenario.ts'
import type { PlayFailure } from '../play/report.ts'
import type { PropertyCoverage } from './coverage.ts'

/**
 * - `PROPERTY_FAILED`: a run failed.
 * - `PROPERTY_FLAKY`: a run failed, and its scenario ran differently the second time.
 * - `PROPERTY_NOT_COVERED`: no run failed, but the runs tested too little. For example, no call succeeded, no requested fault
 *   occurred, or a `sometimes` condition was never true.
 */
export type PropertyErrorCode = 'PROPERTY_FAILED' | 'PROPERTY_FLAKY' | 'PROPERTY_NOT_COVERED'

/** The smallest failing run that was found. */
export interface Counterexample {
  /** The value for the `replay` option. */
  readonly scenario: Scenario
  /** What failed, and when. */
  readonly failure: PlayFailure
  /** A hash of the run's trace. An exact replay has the same one. */
  readonly traceHash: string
  /** The absolute path of the HTML report; undefined if it could not be written. */
  readonly reportFile: string | undefined
  /** The same for the scenario. */
  readonly scenarioFile: string | undefined
  /** The same for the scenario as it was generated. Undefined also if that was not shrunk. */
  readonly originalScenarioFile?: string | undefined
}

/** What `checkProperty` rejects with. Its `cause` is what the failed condition threw, if anything. */
export class PropertyError extends Error {
  /** Why the property test failed. Compare this, not the message. */
  readonly code: PropertyErrorCode
  /** Undefined for `PROPERTY_NOT_COVERED`. */
  readonly counterexample: Counterexample | undefined
  /** What was exercised, including the run that failed. */
  readonly coverage: PropertyCoverage

  /** Creates an error with that code. */
  constructor(
    code: PropertyErrorCode,
    message: string,
    coverage: PropertyCoverage,
    counterexample?: Counterexample,
    cause?: unknown,
  ) {
    super(withoutSecrets(message), cause === undefined ? undefined : { cause })
    hideSecretsOf(cause)
    this.name = 'PropertyError'
    this.code = code
    this.counterexample = counterexample
    this.coverage = coverage
    // Node prints an error's enumerable fields, which would repeat the whole message.
    Object.defineProperties(this, { counterexample: { enumerable: false }, coverage: { enumerable: false } })
  }
}

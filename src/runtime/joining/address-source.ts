import type { Address } from '../../protocol/types.ts'
import type { OutcomeOf } from './seed-report.ts'

/** Supplies addresses to contact besides those of the option `seeds`. */
export interface AddressSource {
  /** Called in each seed round. */
  lookUp(): void
  addresses(): readonly Address[]
  /** False while its first addresses may still come. */
  readonly isComplete: boolean
  /** Its lines in the message of a failed join. */
  report(outcome: OutcomeOf): readonly string[]
}

import type { Address } from '../protocol/types.ts'

/** Supplies addresses to contact besides those of the option `seeds`. */
export interface SeedSource {
  /** Called in each seed round. */
  lookUp?(): void
  addresses(): readonly Address[]
  /** False while its first addresses may still come. */
  readonly isComplete: boolean
  /** Its lines in the message of a failed join. */
  report(outcome: (address: Address) => string): readonly string[]
}

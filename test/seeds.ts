/** The seeds of release tests and full runs. */

/** A constant, so that the gate's verdict changes only with the code. The search tier sets `ROLLCALL_SEED` to a fresh seed. */
export const FIRST_SEED: number = Number(process.env['ROLLCALL_SEED'] || 1_100_001)

/** How many scenarios a long property plays in a full run. The search tier sets `ROLLCALL_RUNS` to more. */
export const PROPERTY_RUNS: number = Number(process.env['ROLLCALL_RUNS'] || 100)

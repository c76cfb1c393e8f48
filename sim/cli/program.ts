/** The simulator as a program. */
import type { Program } from '../../src/cli/program.ts'
import { merge } from './merge.ts'
import { run } from './run.ts'
import { swarm } from './swarm.ts'

export const SIMULATOR: Program = {
  what: 'The simulator of rollcall.',
  commands: { run, swarm, merge },
  statuses: ['passed', 'safety', 'usage', 'liveness', 'crash', 'unproven', 'hash', 'interrupted'],
  hint: 'Hosts are a count or a percentage, chosen by the seed, or names: 3, 10% or m3,m4.',
}

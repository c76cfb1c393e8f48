import { atRest } from './rest.ts'
import { play } from './scenario.ts'

play([atRest(1_000, { longSeeds: 1 })])

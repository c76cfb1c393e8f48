import { atRest, updates } from './rest.ts'
import { play } from './scenario.ts'

play([
  updates(8), updates(9), updates(64),
  atRest(8), atRest(64), atRest(250, { longSeeds: 2 }),
])

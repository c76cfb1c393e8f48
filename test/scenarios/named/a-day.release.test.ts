import { describe } from 'vitest'
import { A_DAY } from './partitions.ts'
import { play } from './scenario.ts'

// It takes many minutes, so CI, which asks for one seed, has only the partition of an hour. `npm run scenarios` plays it.
describe.skipIf(process.env['ROLLCALL_SEEDS'] === '1')('Before a release', () => play([A_DAY]))

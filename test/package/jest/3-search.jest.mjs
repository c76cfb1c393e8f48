import { timesOut } from './timeouts.mjs'
import { checkProperty } from 'rollcall/sim'
import { endless } from './searches.mjs'

// Its timer would keep Jest from exiting.
timesOut(() => checkProperty({ ...endless, timeLimitMs: 3_600_000 }))

import { timesOut } from './timeouts.mjs'
import { checkProperty } from 'rollcall/sim'

timesOut(() => checkProperty('endless.sim.mjs', { workers: 1 }))

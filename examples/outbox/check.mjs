// Searches for a scenario that breaks the property, or replays the scenario file that the argument names.
import 'rollcall/sim/node'
import { checkProperty } from 'rollcall/sim'
import property from './property.mjs'

console.log(String(await checkProperty({ ...property, replay: process.argv[2] })))

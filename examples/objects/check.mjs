// `node check.mjs rooms` or `node check.mjs documents` searches for a scenario that breaks that example.
import 'rollcall/sim/node'
import { checkProperty } from 'rollcall/sim'

const PROPERTIES = {
  rooms: new URL('./rooms-property.mjs', import.meta.url),
  documents: new URL('./documents-property.mjs', import.meta.url),
}

console.log(String(await checkProperty(PROPERTIES[process.argv[2] ?? 'rooms'])))

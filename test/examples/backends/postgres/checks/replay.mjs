// Usage: node replay.mjs WORKERS. Prints the headline and the hash of the failure of property.mjs.
import 'rollcall/sim/node'
import { checkProperty } from 'rollcall/sim'

await checkProperty(new URL('./property.mjs', import.meta.url), { seed: 1, workers: Number(process.argv[2]) }).catch(
  ({ message, counterexample }) => console.log(message.split('\n')[0], counterexample.traceHash),
)

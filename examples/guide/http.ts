/** An HTTP server and its client on simulated hosts. */
// #region http
import 'rollcall/sim/node'
import { createServer } from 'node:http'
import { Simulation } from 'rollcall/sim'

const sim = new Simulation({
  seed: 1,
  members: 2,
  service: ({ name }) => createServer((_, response) => response.end(`hello from ${name}`)).listen(3000),
})
const get = () => fetch('http://m1:3000', { signal: AbortSignal.timeout(5000) }).then((response) => response.text())

await sim.run(1000)
console.log(await sim.call('m0', get))
sim.partition(['m0'])
console.log(await sim.call('m0', () => get().catch((error) => error.name))) // five virtual seconds later
// #endregion

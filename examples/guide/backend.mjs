/** Services beside a database, which is a program on a host of its own. */
// #region backend
import 'rollcall/sim/node'
import { Simulation } from 'rollcall/sim'

const db = { entry: new URL('./database.mjs', import.meta.url) }
const service = () => ({ query: (path) => fetch(`http://db:5000/${path}`).then((response) => response.json()) })
const sim = new Simulation({ seed: 1, members: 3, service, backends: { db } })

await sim.run(1000)
await sim.call('m0', ({ query }) => query('raise'))
console.log('m1 reads the price', await sim.call('m1', ({ query }) => query('price')))
// #endregion

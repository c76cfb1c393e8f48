/** Blocks two simulated services, of which one has the protocol thread. */
// #region thread
import { Simulation } from 'rollcall/sim'

const members = ['threaded', 'inline', 'peer-1', 'peer-2']
const sim = new Simulation({ seed: 1, members, options: (name) => ({ thread: name === 'threaded' }) })
await sim.run(5000)

sim.blockService('threaded', 20_000)
sim.blockService('inline', 20_000)
await sim.run(15_000)
for (const { name, busy } of sim.cluster('peer-1').peers()) console.log(name, busy ? 'is busy' : 'is listed')
// #endregion

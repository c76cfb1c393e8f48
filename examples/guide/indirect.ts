import { suspectsLast } from 'rollcall'
import { Simulation } from 'rollcall/sim'

const sim = new Simulation({ seed: 1, members: ['gateway', 'api-1', 'api-2'], warm: true })
sim.cut(['gateway'], ['api-1'])
await sim.run(20_000)
const cluster = sim.cluster('gateway')

// #region order
for (const { name, indirect } of suspectsLast(cluster.peers())) console.log(name, indirect ? 'is cut off' : 'is fine')
// #endregion

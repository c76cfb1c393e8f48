import { suspectsLast } from 'rollcall'
import { Simulation } from 'rollcall/sim'

const sim = new Simulation({ seed: 1, members: ['gateway', 'api-1', 'api-2'], warm: true })
await sim.run(5000)
sim.cut(['gateway'], ['api-1'])
const cluster = sim.cluster('gateway')

// #region probe
void cluster.probe('api-1') // resolves true, since it stays listed
// #endregion
await sim.run(10_000)

// #region order
for (const { name, indirect } of suspectsLast(cluster.peers())) console.log(name, indirect ? 'is cut off' : 'is fine')
// #endregion

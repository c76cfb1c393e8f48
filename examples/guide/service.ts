/** A simulated service that routes keys to their owners. */
// #region service
import 'rollcall/sim/node'
import { ownersOf } from 'rollcall'
import { Simulation } from 'rollcall/sim'

const sim = new Simulation({
  seed: 1,
  members: 3,
  service: ({ cluster }) => ({ ownerOf: (key = '') => ownersOf(cluster.members(), key)[0]?.name }),
})
const owners = () => new Set(sim.running.map((host) => sim.service(host).ownerOf('user:7'))).size

await sim.run(10_000)
console.log('owners of one key:', owners())
sim.partition(['m0'])
await sim.run(30_000)
console.log('during a partition:', owners())
// #endregion

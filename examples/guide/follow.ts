/** Follows the peers of a member that is already running. The cluster is simulated here. */
import { Simulation } from 'rollcall/sim'

const sim = new Simulation({ seed: 1, members: 3 })
await sim.runUntil(() => sim.converged())
const cluster = sim.cluster('m0')

sim.at(5000, () => sim.crash('m2'))
sim.at(15_000, () => sim.leave('m0')) // ends the loop
const run = sim.run(20_000)

// #region events
for await (const event of cluster.events()) {
  if (event.type === 'join') console.log('join', event.member.name)
  if (event.type === 'leave') console.log('leave', event.member.name, event.reason)
}
// #endregion
await run

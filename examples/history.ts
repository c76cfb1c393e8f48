/** Logs why a peer was removed: `node dist/examples/history.js`. The cluster is simulated here. */
import { Simulation } from 'rollcall/sim'

const sim = new Simulation({ seed: 1, members: 4 })
await sim.runUntil(() => sim.converged(), { withinMs: 10_000 })
const cluster = sim.cluster('m0')

// #region history
cluster.on('leave', (member) => {
  const incident = cluster.history().findLast(({ name }) => name === member.name)
  console.log(member.name, incident?.cause) // m3 port-closed
})
// #endregion

sim.crash('m3')
await sim.run(15_000)

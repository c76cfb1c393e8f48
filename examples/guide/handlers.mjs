/** Tests a join and a leave handler through a partition and a restart. */
// #region handlers
import 'rollcall/sim/node'
import assert from 'node:assert/strict'
import { Simulation } from 'rollcall/sim'

// The code under test keeps a list of the peers to route to.
function trackPeers(cluster) {
  const peers = new Set()
  cluster.on('join', ({ name }) => peers.add(name))
  cluster.on('leave', ({ name }) => peers.delete(name))
  return { peers }
}

const sim = new Simulation({ seed: 1, members: 3, service: ({ cluster }) => trackPeers(cluster) })
await sim.runUntil(() => sim.converged())

sim.partition(['m0'])
await sim.runUntil(() => sim.converged({ perSide: true }))
assert.deepEqual(sim.service('m1').peers, new Set(['m2']))

sim.heal()
sim.restart('m1')
await sim.runUntil(() => sim.converged())
assert.deepEqual(sim.service('m1').peers, new Set(['m0', 'm2']))
console.log('m1 has followed the split and the heal')
// #endregion

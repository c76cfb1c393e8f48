/** Shows that the oldest member is no safe leader under a partition. */
import { oldestOf } from 'rollcall'
import { Simulation } from 'rollcall/sim'

const sim = new Simulation({
  seed: 1,
  members: 5,
  service: ({ name, cluster }) => ({ isLeader: () => oldestOf(cluster.members())?.name === name }),
})
const leaders = () => sim.running.filter((host) => sim.service(host).isLeader())

await sim.runUntil(() => sim.converged())
console.log('leaders before:', leaders())

sim.partition(['m0', 'm1'])
await sim.runUntil(() => sim.converged({ perSide: true }))
console.log('leaders while split:', leaders())

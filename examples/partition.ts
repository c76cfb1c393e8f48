/** Simulates a partition: what two members list meanwhile, and after it. Run it with `node dist/examples/partition.js`. */
// #region partition
import { Simulation } from 'rollcall/sim'

const sim = new Simulation({ seed: 1, members: 5 }) // named m0 to m4
const list = (name = 'm0') => sim.cluster(name).members().map((member) => member.name).join(' ')
await sim.runUntil(() => sim.converged()) // until each member lists all the others

sim.partition(['m0', 'm1']) // the rest is on the other side
await sim.run(30_000) // milliseconds of virtual time
console.log('apart:', list('m0'), '|', list('m4'))

sim.heal()
await sim.runUntil(() => sim.converged())
console.log('together:', list('m0'))
// #endregion

/** Simulates a partition: what each member sees meanwhile, and after it. Run it with `node dist/examples/partition.js`. */
// #region partition
import { Simulation } from 'rollcall/sim'

const sim = new Simulation({ seed: 1, members: 5 })
const lists = () => sim.running.map((name) => `${name} sees ${sim.cluster(name).members().map((member) => member.name).join(' ')}`)

await sim.run(10_000) // milliseconds of virtual time
sim.partition(['m0', 'm1']) // all others are on the other side
await sim.run(30_000)
console.log('apart:', lists())

sim.heal()
await sim.run(10_000)
console.log('together:', lists())
// #endregion

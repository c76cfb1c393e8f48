/** Breaks one link of three, and shows what a member then knows. */
// #region partial
import { Simulation } from 'rollcall/sim'

const sim = new Simulation({ seed: 1, members: 3 })
await sim.runUntil(() => sim.converged())

sim.cut(['m0'], ['m1'], { both: true })
await sim.run(20_000)
const peer = sim.cluster('m0').member('m1')
console.log({ converged: sim.converged(), state: peer?.state, indirect: peer?.indirect })
// #endregion

/** Schedules faults on a lossy network. */
// #region faults
import { Simulation } from 'rollcall/sim'

const sim = new Simulation({ seed: 1, members: 5, network: { loss: 0.01 } })
sim.on('leave', (host, member, reason) => {
  if (host === 'm0') console.log('m0 removes', member.name, `(${reason})`)
})

sim.at(10_000, () => sim.pause('m1', 1000)) // too short to get it removed
sim.at(20_000, () => sim.vanish('m2')) // power loss
sim.at(40_000, () => sim.leave('m3'))
await sim.run(60_000)
// #endregion

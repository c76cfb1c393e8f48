/** Splits five members into two sides, and heals the split. */
// #region partition
import { Simulation } from 'rollcall/sim'

const sim = new Simulation({ seed: 1, members: 5 }) // the hosts m0 to m4
function printLists() {
  for (const host of sim.running) {
    const members = sim.cluster(host).members()
    console.log(`  ${host} lists`, members.map(({ name }) => name).join(' '))
  }
}
await sim.runUntil(() => sim.converged())

const splitAt = sim.now
sim.partition(['m0', 'm1']) // all others are on the other side
await sim.runUntil(() => sim.converged({ perSide: true }))
console.log(Math.round(sim.now - splitAt), 'ms after the split:')
printLists()

const healedAt = sim.now
sim.heal()
await sim.runUntil(() => sim.converged())
console.log(Math.round(sim.now - healedAt), 'ms after the heal:')
printLists()
// #endregion

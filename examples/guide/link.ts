/** A request gets around a broken link between two simulated members. */
// #region link
import { Simulation } from 'rollcall/sim'

const sim = new Simulation({ seed: 1, members: 3, warm: true })
await sim.run(1000)
sim.cluster('m0').on('warning', (warning) => console.log('m0 warns with', warning.code))
const echo = sim.cluster('m1').method('echo')
echo.handle(() => 'pong')

sim.cut(['m0'], ['m1']) // as a wrong firewall rule would
const reply = sim.cluster('m0').method('echo').call('m1', 'ping')
console.log('m1 replies', await sim.settle(reply))
await sim.run(10_000)
console.log('m0 lists', sim.cluster('m0').size, 'members')
// #endregion

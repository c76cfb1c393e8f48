/** A request gets around a broken link between two simulated members. */
// #region link
import { Simulation } from 'rollcall/sim'

const sim = new Simulation({ seed: 1, members: 3, warm: true })
await sim.run(1000)
sim.cluster('m0').on('warning', (warning) => console.log('m0 warns with', warning.code))
const echo = (host: string) => sim.cluster(host).method('echo')
echo('m1').handle(() => 'pong')

sim.cut(['m0'], ['m1']) // as a wrong firewall rule would
console.log('m1 replies', await sim.settle(echo('m0').call('m1', 'ping')))
await sim.run(10_000)
console.log('m0 lists', sim.cluster('m0').size, 'members')
// #endregion

/** Prints the joins and leaves that a partition causes, and checks an invariant. */
import { Simulation } from 'rollcall/sim'

const sim = new Simulation({ seed: 1, members: 3 })
await sim.run(10_000)

const time = () => `${(sim.now / 1000).toFixed(1)} s:`
sim.on('leave', (host, member, reason) => console.log(time(), host, 'removes', member.name, `(${reason})`))
sim.on('join', (host, member) => console.log(time(), host, 'adds', member.name))
sim.always('m0 keeps m1', () => sim.cluster('m0').member('m1') !== undefined)

sim.partition(['m2'])
await sim.run(20_000)
sim.heal()
await sim.run(10_000)

import { Simulation } from 'rollcall/sim'

const keys = [new Uint8Array(32).fill(7)]
const sim = new Simulation({ seed: 7, members: 5, options: () => ({ keys }) })
const stranger = sim.stranger()
const tape = stranger.record({ from: ['m3'] })
await sim.run(10_000)

sim.crash('m3')
await sim.runUntil(() => sim.converged(), { withinMs: 15_000 })
for (const { from, to, bytes } of tape.datagrams) stranger.send(to, bytes, { from }) // once more, in the name of m3
await sim.run(10_000)
console.log(`${tape.packets} old datagrams of m3 were replayed, and m3 is ${sim.converged() ? 'still gone' : 'back'}`)

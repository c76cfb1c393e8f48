/** Simulates a crash and a restart, as a test would do. Run it with `node dist/examples/crash.js`. */
// #region crash
import { Simulation } from 'rollcall/sim'

const sim = new Simulation({ seed: 7, members: 20, network: { loss: 0.05 } })
await sim.runUntil(() => sim.converged(), { withinMs: 10_000 }) // rejects if it does not happen in time

sim.crash('m3')
await sim.runUntil(() => sim.running.every((name) => sim.cluster(name).member('m3') === undefined), { withinMs: 15_000 })

sim.restart('m3')
await sim.runUntil(() => sim.converged(), { withinMs: 5_000 })
console.log(`converged again after ${Math.round(sim.now)} ms; trace hash ${sim.traceHash}`)
// #endregion

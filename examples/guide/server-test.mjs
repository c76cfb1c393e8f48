/** Runs server.mjs, unchanged, on three simulated hosts. */
// #region server-test
import 'rollcall/sim/node'
import { Simulation } from 'rollcall/sim'

const entry = new URL('./server.mjs', import.meta.url)
const sim = new Simulation({
  seed: 1,
  members: 3,
  program: (name) => ({ entry, env: { NAME: name, ROLLCALL_SEEDS: 'm0,m1' } }),
})
const get = () => sim.call('m0', () => fetch('http://m1:8080').then((response) => response.text()))

await sim.run(5000)
console.log('before:', await get())

sim.signal('m2', 'SIGTERM')
await sim.run(5000)
console.log('after:', await get())
// #endregion

/** Runs counter.mjs, unchanged, through a partition. */
// #region counter-test
import 'rollcall/sim/node' // before anything else
import assert from 'node:assert/strict'
import { Simulation } from 'rollcall/sim'

const entry = new URL('./counter.mjs', import.meta.url)
const program = (name) => ({ entry, env: { NAME: name, ROLLCALL_SEEDS: 'm0,m1' } })
const sim = new Simulation({ seed: 1, members: 3, program })
const holders = () => [...sim.services].filter(([, { lease }]) => lease.token !== undefined).map(([name]) => name)
sim.always('at most one holds the lease', () => holders().length <= 1)

async function report(when) {
  const answers = []
  for (const name of sim.running) answers.push(await sim.call(name, ({ count }) => count('/apples')))
  console.log(`${when}: ${answers.join(', ')}; the job is on ${holders().join()}`)
  assert.equal(holders().length, 1)
}

await sim.run(10_000)
await report('before')
sim.partition(holders()) // cuts the holder off from the other two
await sim.run(10_000)
await report('apart')
sim.heal()
await sim.run(10_000)
await report('healed')
// #endregion

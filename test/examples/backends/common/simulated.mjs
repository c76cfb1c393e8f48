// Usage: node simulated.mjs BACKEND PORT. Prints the results of the scenes against a backend, and the warnings of each group.
// BACKEND is a function of rollcall/sim/backends, or an entry file.
import 'rollcall/sim/node'
import assert from 'node:assert/strict'
import { Simulation } from 'rollcall/sim'
import * as shipped from 'rollcall/sim/backends'

const [backend, port] = process.argv.slice(2)
const db = (await Reflect.get(shipped, backend)?.()) ?? { entry: backend }
const warnings = { same: [], limits: [], simulatedOnly: [] }

async function simulate() {
  const program = () => ({ entry: 'play.mjs', env: { ADDRESS: `db:${port}` } })
  const sim = new Simulation({ seed: 1, members: 1, program, backends: { db } })
  await sim.run(2000)
  const results = {}
  for (const group of Object.keys(warnings)) {
    const record = ({ message }) => warnings[group].push(message)
    process.on('warning', record)
    results[group] = await sim.call('m0', ({ play }) => play(group))
    process.off('warning', record)
  }
  return JSON.stringify({ ...results, hash: sim.traceHash })
}

const results = await simulate()
assert.equal(await simulate(), results)
console.log(JSON.stringify({ ...JSON.parse(results), warnings }))

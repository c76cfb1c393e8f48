// Usage: node simulate.mjs PROGRAM RUNS. Prints the trace hash and the output of each run as JSON.
import 'rollcall/sim/node'
import assert from 'node:assert/strict'
import { Simulation } from 'rollcall/sim'

const [program, runs] = process.argv.slice(2)
const entry = new URL(`${program}.mjs`, import.meta.url)
const peers = { m0: 'm1', m1: 'm2', m2: 'm0' }
const results = []
while (results.length < Number(runs)) {
  const sim = new Simulation({
    seed: 1,
    members: 3,
    program: (name) => ({ entry, env: { NAME: name, PEER: peers[name] } }),
  })
  await sim.run(8000)
  sim.restart('m2')
  await sim.run(8000)
  const output = Object.keys(peers).map((name) => sim.process(name).stdout)
  for (const text of output) assert.match(text, /^passed /m)
  results.push({ hash: sim.traceHash, output })
  await sim[Symbol.asyncDispose]()
}
console.log(JSON.stringify(results))

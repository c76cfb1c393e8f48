import 'rollcall/sim/node'
import assert from 'node:assert/strict'
import { Simulation } from 'rollcall/sim'
import { realPackets } from './packets.mjs'

const API_HOST = 'api.example.test'
const { TLS_KEY, TLS_CERT } = process.env

async function simulate() {
  const sim = new Simulation({
    seed: 1,
    members: 1,
    program: () => ({ entry: 'scenes.mjs', env: { API_HOST, TLS_KEY, TLS_CERT } }),
    backends: { [API_HOST]: { entry: 'api.mjs', env: { TLS_KEY: undefined, TLS_CERT: undefined } } },
  })
  await sim.run(1000)
  const outcomes = await sim.call('m0', ({ playAll }) => playAll())
  return JSON.stringify({ outcomes, hash: sim.traceHash })
}

const first = await simulate()
assert.equal(await simulate(), first)
assert.equal(realPackets(), 0)
console.log(first)

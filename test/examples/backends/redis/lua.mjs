// Usage: node lua.mjs ADDRESS FILE. Prints the replies of a real server and of the backend to a JSON array of scripts.
import 'rollcall/sim/node'
import { readFileSync } from 'node:fs'
import { Simulation } from 'rollcall/sim'
import { redis } from 'rollcall/sim/backends'
import { evaluate } from './evaluate.mjs'

const [address, file] = process.argv.slice(2)
const scripts = JSON.parse(readFileSync(file, 'utf8'))
const real = await evaluate(address, scripts)

const program = () => ({ entry: 'evaluate.mjs' })
const sim = new Simulation({ seed: 1, members: 1, program, backends: { db: await redis() } })
await sim.run(1237)
const simulated = await sim.call('m0', (client) => client.evaluate('db', scripts))
process.stdout.write(JSON.stringify({ real, simulated }), () => process.exit())

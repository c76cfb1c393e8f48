/** The deployment example on simulated hosts. Run it with `node dist/examples/deploy-test.js`. */
import 'rollcall/sim/node'
import { extname } from 'node:path'
import { Simulation } from 'rollcall/sim'

// .ts in a copy of the sources, and .js once they are compiled.
const extension = extname(import.meta.filename)
const entry = new URL(`./deploy/service${extension}`, import.meta.url)
const env = { ROLLCALL_SEEDS: 'm0,m1', ROLLCALL_KEY: Buffer.alloc(32, 7).toString('base64') }
const sim = new Simulation({ seed: 1, members: 3, program: (name) => ({ entry, env: { ...env, NAME: name } }) })
await sim.runUntil(() => sim.converged(), { withinMs: 10_000 })

sim.signal('m2', 'SIGTERM')
const response = await sim.call('m0', () => fetch('http://m2:8080/ready'))
console.log('while draining:', response.status)

await sim.run(10_000)
console.log('exit code:', sim.process('m2').exitCode)

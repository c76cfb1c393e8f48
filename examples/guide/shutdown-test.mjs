/** Deploys shutdown.mjs on simulated hosts while requests arrive: `node examples/guide/shutdown-test.mjs`. */
import 'rollcall/sim/node'
import assert from 'node:assert/strict'
import { checkProperty } from 'rollcall/sim'

const env = { ROLLCALL_SEEDS: 'm0,m1', ROLLCALL_KEY: 'ab'.repeat(32), HOSTS: 'm0,m1,m2' }
const run = (file, NAME) => ({ entry: new URL(file, import.meta.url), env: { ...env, NAME } })
await checkProperty({
  members: 3,
  faults: ['deploy'],
  program: (name) => run('shutdown.mjs', name),
  backends: { balancer: run('balancer.mjs', 'balancer') },
  rollout: { maxUnavailable: 1, ready: (sim, host) => sim.service('balancer').ready.has(host) },
  finally: { 'no request fails': (sim) => assert.deepEqual(sim.service('balancer').failures, []) },
  sometimes: { 'all serve': (sim) => sim.service('balancer').served.size === 3 },
})

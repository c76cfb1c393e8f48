/** The test of shutdown-test.mjs, for Vitest. Save it as `shutdown.test.ts`, beside shutdown.mjs and balancer.mjs. */
// #region test
import 'rollcall/sim/node'
import { checkProperty } from 'rollcall/sim'
import { expect, test } from 'vitest'

/** What balancer.mjs exports. */
interface Balancer {
  failures: string[]
  served: Set<string>
  ready: Set<string>
}

const env = { ROLLCALL_SEEDS: 'm0,m1', ROLLCALL_KEY: 'ab'.repeat(32), HOSTS: 'm0,m1,m2' }
const run = (file: string, NAME: string) => ({ entry: new URL(file, import.meta.url), env: { ...env, NAME } })

test('a deployment loses no request', { timeout: 120_000 }, async ({ signal }) => {
  await checkProperty<Balancer>({
    signal,
    members: 3,
    faults: ['deploy'],
    program: (name) => run('shutdown.mjs', name),
    backends: { balancer: run('balancer.mjs', 'balancer') },
    rollout: { maxUnavailable: 1, ready: (sim, host) => sim.service('balancer').ready.has(host) },
    finally: { 'no request fails': (sim) => expect(sim.service('balancer').failures).toEqual([]) },
    sometimes: { 'all serve': (sim) => sim.service('balancer').served.size === 3 },
  })
})
// #endregion

// The options of `checkProperty`, and a module for `rollcall-sim swarm --service`.
import 'rollcall/sim/node'
import assert from 'node:assert/strict'
import { redis } from 'rollcall/sim/backends'

const env = { ROLLCALL_SEEDS: 'm0,m1,m2', REDIS_URL: 'redis://redis', ONCE: process.env.ONCE }

export default {
  members: 3,
  faults: ['harsh', 'silent-failover'],
  runs: 10,
  shrinkRuns: 10,
  program: (NAME) => ({ entry: new URL('./service.mjs', import.meta.url), env: { ...env, NAME } }),
  backends: { redis: await redis() },
  calls: ['pay'],
  call: ({ pay }) => pay(),
  finally: {
    'each accepted payment is booked once': async (sim, calls) => {
      const accepted = calls.filter(({ answer }) => answer !== undefined)
      await sim.run(120_000) // BullMQ needs over a minute to take back a stalled job.
      const host = sim.running.find((name) => name !== 'redis')
      const booked = await sim.call(host, ({ ledger }) => ledger())
      for (const { answer } of accepted) {
        const times = booked.filter((id) => id === answer).length
        assert.ok(times === 1, `payment ${answer} was booked ${times} times`)
      }
    },
  },
}

// A property with programs, which fails only if it sees the test's environment.
import assert from 'node:assert/strict'

const host = process.env.MAY_FAIL

export default {
  members: 2,
  runs: 4,
  shrinkRuns: 0,
  faults: ['crash'],
  program: (NAME) => ({ entry: new URL('./server.mjs', import.meta.url), env: { NAME } }),
  invariants: {
    'stays up': (sim) => assert.ok(!host || sim.now < 3000 || sim.running.includes(host), `${host} is down`),
  },
}

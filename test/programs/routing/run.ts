/** One run, which main.ts starts as process 1 of new namespaces: `faults NAME...` or `throughput`. Its processes end with it. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { measureFaults } from './faults.ts'
import { measureThroughput } from './throughput.ts'

assert(
  process.pid === 1 && process.send !== undefined,
  'This changes the firewall of its namespace. Run main.js instead.',
)
process.once('disconnect', () => process.exit(1))
execFileSync('ip', ['link', 'set', 'lo', 'up'])

const [measurement, ...faults] = process.argv.slice(2)
const result = await (measurement === 'faults' ? measureFaults(faults) : measureThroughput())
process.send(result, () => process.exit())

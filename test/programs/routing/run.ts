/** One run, which isolated.ts starts as process 1 of new namespaces. Its processes end with it. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { measureFaults } from './faults.ts'
import { measurePartialFault } from './partial/measure.ts'
import { measureThroughput } from './throughput.ts'

const MEASUREMENTS = { faults: measureFaults, partial: measurePartialFault, throughput: measureThroughput }
export type Measurements = typeof MEASUREMENTS

assert(
  process.pid === 1 && process.send !== undefined,
  'This changes the firewall of its namespace. Run main.js instead.',
)
process.once('disconnect', () => process.exit(1))
execFileSync('ip', ['link', 'set', 'lo', 'up'])

const result = await MEASUREMENTS[process.argv[2]](...JSON.parse(process.argv[3]))
process.send(result, () => process.exit())

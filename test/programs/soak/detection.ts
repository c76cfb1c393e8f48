/**
 * Measures failure detection under `fast`, and the thread's memory. src/docs/internals/benchmarks.md has the method.
 *
 *     node dist/test/programs/soak/detection.js [--failures 11]
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import { machineMs } from '../../processes/clock.ts'
import { median } from '../bench/figures.ts'
import { printHeader, printRow } from '../bench/topics/table.ts'
import { startFastFleet, until } from './fast-fleet.ts'
import type { Fleet } from './fleet.ts'

const KINDS = ['killed', 'frozen'] as const
const SETTLE_MS = 750

const { values } = parseArgs({ options: { failures: { type: 'string', default: '11' } } })
const failures = Number(values.failures)
if (!Number.isInteger(failures) || failures < 1) throw new Error('--failures must be a positive integer')

async function residentMib(members: Fleet): Promise<number> {
  await until('the memory reports', () => members.residentBytes.size === members.names.length)
  return median([...members.residentBytes.values()]) / 1024 / 1024
}

const inline = await startFastFleet({ thread: false })
const inlineMib = await residentMib(inline)
inline.endAll()
const startedAtMs = machineMs()
const fleet = await startFastFleet({})
const threadMib = await residentMib(fleet)
printHeader('Resident memory', 'Inline', 'Thread', 'Difference')
printRow('Median, MiB', inlineMib, threadMib, threadMib - inlineMib)

for (let round = 0; round < failures; round++) {
  for (const kind of KINDS) {
    await sleep(SETTLE_MS * (1 + Math.random())) // a random phase of the probe cycle
    const [oldest = ''] = fleet.names
    fleet.end(oldest, kind)
    await until(`the removal of ${oldest}`, () => fleet.isWhole)
    fleet.killFrozen()
    await fleet.start()
    await until('its replacement to join', () => fleet.isWhole)
  }
}

const { goneAfterMs, removedAlive } = fleet.findings()
console.log()
printHeader('Failure', 'Samples', 'Median, ms', 'Maximum, ms')
for (const [offset, kind] of KINDS.entries()) {
  const times = goneAfterMs.filter((_, index) => index % KINDS.length === offset)
  printRow(kind, times.length, median(times), Math.max(...times))
}
console.log(`\nHealthy members removed: ${removedAlive.length}`)
for (const line of await fleet.explainRemovals(startedAtMs)) console.log(`  ${line}`)
process.exit()

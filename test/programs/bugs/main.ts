/**
 * Scores the search of `checkProperty`: `node dist/test/programs/bugs/main.js [--faults harsh|default] [--seeds 1,101] [SERVICE...]`.
 * It searches for each bug from each starting seed, and fails if a correct version does not pass.
 * Without `--faults`, a search is thorough unless its service `needs` more.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { SERVICES, showsBug } from './services.ts'

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    faults: { type: 'string' },
    seeds: { type: 'string', default: '1001,2001,3001,4001,5001' },
  },
})
const seeds = values.seeds.split(',').map(Number)
const services = SERVICES.filter(({ name }) => positionals.length === 0 || positionals.includes(name))
const reportDirectory = mkdtempSync(join(tmpdir(), 'rollcall-bugs-'))

let total = 0
try {
  for (const { name, options, needs = 'thorough' } of services) {
    const shared = { reportDirectory, faults: values.faults === 'default' ? undefined : (values.faults ?? needs) }
    let finds = 0
    for (const seed of seeds) if (await showsBug({ ...options(true), ...shared, seed })) finds++
    const isFalseAlarm = await showsBug({ ...options(false), ...shared, seed: seeds[0] })
    console.log(
      `${name.padEnd(26)} ${finds} of ${seeds.length}${isFalseAlarm ? ', and its correct version FAILS' : ''}`,
    )
    total += finds
    if (isFalseAlarm) process.exitCode = 1
  }
} finally {
  rmSync(reportDirectory, { recursive: true, force: true })
}
console.log(`${total} of ${services.length * seeds.length} searches found their bug`)

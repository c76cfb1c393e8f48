/**
 * Measures this build beside the last release, or beside a bare process, in one run: `node dist/test/programs/bench/paired/main.js MEASURE [SIZE]`.
 * Each measurement has a process of its own. Run nothing else meanwhile.
 */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { LAST_RELEASE, load, type Version } from '../../../compatibility/builds.ts'
import { childEnvironment } from '../../../processes/environment.ts'
import { CHANGES, LOSSES, measureAgreement } from '../agreement.ts'
import { measureIdle, measureImport } from './member-process.ts'

type Row = Record<string, number>

/** Run once for each version. */
const SIMULATED: Record<string, (version: Version, size?: number) => Promise<Row>> = {
  async agreement(version, members = 150) {
    const row: Row = {}
    for (const loss of LOSSES) {
      const { medianMs, removedAlive } = await measureAgreement(
        { members, loss, seeds: 9 },
        load(version, 'rollcall/sim').Simulation,
      )
      for (const change of CHANGES) row[`${100 * loss}% loss: ${change}, ms`] = medianMs[change]
      row[`${100 * loss}% loss: false removals`] = removedAlive
    }
    return row
  },
}

/** Interleave their own samples, and return this build's row and the baseline's. */
const REAL: Record<string, (size?: number) => Promise<readonly [Row, Row]>> = {
  idle: measureIdle,
  import: measureImport,
}

async function inProcess(measure: string, size: string, version: Version): Promise<Row> {
  const { stdout } = await promisify(execFile)(
    process.execPath,
    ['--max-old-space-size=8192', import.meta.filename, measure, size, version],
    { env: childEnvironment() },
  )
  return JSON.parse(stdout)
}

function print([own, baseline]: readonly [Row, Row], baselineName: string) {
  const text = (value: number) =>
    Number.isFinite(value) ? value.toLocaleString('en-US', { maximumFractionDigits: value < 100 ? 2 : 0 }) : ''
  console.log(`| | This build | ${baselineName} | Ratio |\n|---|---:|---:|---:|`)
  for (const [name, value] of Object.entries(own))
    console.log(`| ${name} | ${[value, baseline[name], value / baseline[name]].map(text).join(' | ')} |`)
}

const [measure = '', sizeText = '', version] = process.argv.slice(2)
const size = sizeText === '' ? undefined : Number(sizeText)
if (size !== undefined && !(Number.isSafeInteger(size) && size > 0))
  throw new Error(`SIZE must be a positive whole number; got ${sizeText}`)
if (measure in REAL) print(await REAL[measure](size), measure === 'idle' ? 'Bare UDP' : LAST_RELEASE)
else if (!(measure in SIMULATED))
  throw new Error(`MEASURE must be one of ${Object.keys({ ...SIMULATED, ...REAL }).join(', ')}`)
else if (version !== undefined) console.log(JSON.stringify(await SIMULATED[measure](version as Version, size)))
else
  print(
    await Promise.all([inProcess(measure, sizeText, 'current'), inProcess(measure, sizeText, LAST_RELEASE)]),
    LAST_RELEASE,
  )

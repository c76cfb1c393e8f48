/**
 * Plays the same scenarios on two versions, and lists each measure that got worse:
 *
 *     node dist/test/programs/regressions/main.js [FILE] [--base 0.4] [--build current]
 *       [--scenarios 50] [--seed 1] [--family NAME]... [--reseed 0] [--out FOLDER]
 *
 * `--scenarios` counts per family, from `--seed` on. With a scenario file, it prints all measures of that one instead.
 * The exit status is 1 if something got worse, and 2 if the versions could not be compared.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, relative } from 'node:path'
import { parseArgs } from 'node:util'
import { parseScenario, scenarioText } from '../../../sim/scenario/parse.ts'
import { shellPath } from '../../../sim/scenario/shell.ts'
import { RELEASES, type Version } from '../../compatibility/builds.ts'
import { isTime } from './observations.ts'
import { playBoth, PlayError, Players, scenarioOf, type Sides } from './pairs.ts'
import { FAMILIES } from './scenarios.ts'
import { type Job, type Regression, regressions } from './statistics.ts'

const VERSIONS: readonly Version[] = [...RELEASES, 'current']

/** How many of the worst scenarios are saved for each line. */
const SAVED = 3

async function main(): Promise<number> {
  const { values, positionals: files } = parseArgs({
    allowPositionals: true,
    options: {
      base: { type: 'string', default: RELEASES.at(-1) },
      build: { type: 'string', default: 'current' },
      scenarios: { type: 'string', default: '50' },
      seed: { type: 'string', default: '1' },
      family: { type: 'string', multiple: true, default: [...FAMILIES] },
      reseed: { type: 'string', default: '0' },
      out: { type: 'string', default: join(tmpdir(), 'rollcall-regressions') },
    },
  })
  const sides = {
    base: oneOf('base', values.base, VERSIONS),
    build: oneOf('build', values.build, VERSIONS),
    reseed: whole('reseed', values.reseed, 0),
  }
  for (const file of files) await showOne(sides, file)
  if (files.length > 0) return 0
  const first = whole('seed', values.seed, 0)
  const seeds = Array.from({ length: whole('scenarios', values.scenarios, 2) }, (_, index) => first + index)
  const families = [...new Set(values.family)].map((family) => oneOf('family', family, FAMILIES))
  const jobs = seeds.flatMap((seed) => families.map((family) => ({ family, seed, repeat: 0 })))
  return compare(sides, jobs, values.out)
}

async function compare(sides: Sides, jobs: readonly Job[], folder: string): Promise<number> {
  const players = new Players(sides)
  try {
    const found = await regressions(await players.play(jobs), (replays) => players.play(replays))
    report(sides, jobs.length, found, folder)
    return found.length > 0 ? 1 : 0
  } catch (error) {
    if (error instanceof PlayError) error.message += `\n${command(sides, save(folder, error.scenario))}`
    throw error
  } finally {
    await players.close()
  }
}

function report(sides: Sides, scenarios: number, found: readonly Regression[], folder: string): void {
  const measures = new Set(found.map(({ measure }) => measure))
  const verdict = measures.size === 0 ? 'nothing got worse' : `${measures.size} of the measures got worse`
  console.log(`From ${sides.base} to ${sides.build}, in ${scenarios} scenarios, ${verdict}.`)
  let example: string | undefined
  for (const name of measures) {
    console.log(`\n${name}`)
    for (const line of found.filter((regression) => regression.measure === name)) {
      const files = line.worse.slice(0, SAVED).map(({ pair }) => save(folder, pair))
      example ??= files[0]
      console.log(`  ${summary(line)}; see ${files.map((file) => relative(folder, file)).join(' ')}`)
    }
  }
  if (example === undefined) return
  console.log(`\nMeans are of the scenarios that got worse. To play one on both versions:\n${command(sides, example)}`)
}

function summary({ measure, family, worse, better, scenarios }: Regression): string {
  const mean = (side: 'base' | 'build'): string =>
    format(measure, worse.reduce((sum, change) => sum + change[side], 0) / worse.length)
  return `${family}: ${worse.length} worse, ${better.length} better of ${scenarios}; mean ${mean('base')} -> ${mean('build')}`
}

async function showOne(sides: Sides, file: string): Promise<void> {
  const { base, build } = await playBoth(sides, parseScenario(readFileSync(file)))
  const row = (name: string, ...cells: string[]): void =>
    console.log(name.padEnd(40) + cells.map((cell) => cell.padStart(12)).join(''))
  row('', sides.base, sides.build)
  for (const name of Object.keys({ ...base, ...build }).toSorted()) {
    row(name, format(name, base[name]), format(name, build[name]))
  }
}

function format(name: string, value: number | undefined): string {
  if (!isTime(name)) return `${Number((value ?? 0).toFixed(1))}`
  return value === undefined ? 'none' : `${Math.round(value)} ms`
}

function save(folder: string, job: Job): string {
  const file = join(folder, `${job.family}-${job.seed}.json`)
  mkdirSync(folder, { recursive: true })
  writeFileSync(file, scenarioText(scenarioOf(job)))
  return file
}

function command({ base, build, reseed }: Sides, file: string): string {
  const program = shellPath(relative('.', process.argv[1]))
  return `node ${program} --base ${base} --build ${build}${reseed === 0 ? '' : ` --reseed ${reseed}`} ${shellPath(file)}`
}

function oneOf<Value extends string>(flag: string, given: string | undefined, allowed: readonly Value[]): Value {
  const value = allowed.find((one) => one === given)
  if (value === undefined) throw new Error(`--${flag} must be one of ${allowed.join(', ')}; got ${given}`)
  return value
}

function whole(flag: string, given: string, atLeast: number): number {
  if (/^\d{1,9}$/.test(given) && Number(given) >= atLeast) return Number(given)
  throw new Error(`--${flag} must be a whole number of at least ${atLeast}; got ${given}`)
}

process.exitCode = await main().catch((error: Error) => {
  console.error(error.message)
  return 2
})

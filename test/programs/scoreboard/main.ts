/**
 * Scores the pools of two versions in simulated situations: `npm run scoreboard -- [FLAG...]`.
 * It ends with the rows that are worse: each loses over 0.5 points more than the base, or has over twice its p99 plus 50 ms.
 *
 * A cell is "lost calls in % / p99 of the successful calls in ms", over all seeds. "off" is the share of the calls that
 * would have to move to match the weights, and "gets" is the share of the faulty backend, both in %.
 *
 * --base VERSION    A release, a built folder or `current`. Default: the last release.
 * --build VERSION   The same. Default: current.
 * --seeds A,B       Default: 1. More take longer, and have less noise. Judge a change on seeds that it was not tuned on.
 * --rows PATTERN    Only the rows whose titles match this regular expression.
 * --cache FOLDER    Where results are kept until a version or this program changes. Default: in git's directory.
 */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { folderOf, LAST_RELEASE, loadFrom } from '../../compatibility/builds.ts'
import { ResultCache } from '../../compatibility/result-cache.ts'
import { storeFolder } from '../../compatibility/store.ts'
import { positiveInteger } from '../bench/program.ts'
import { printHeader, printRow } from '../bench/topics/table.ts'
import { type Call, play } from './play.ts'
import { cellOf, regressions, scoreOf } from './score.ts'
import { SITUATIONS } from './situations.ts'

const MEASURING_MODULES = [
  '../../rollcall/sim/kernel/random.js',
  '../../ordinary.js',
  '../bench/pool-load.js',
  'play.js',
  'situations.js',
]

/** Returns a function that plays a row on all seeds. */
function playerOf(root: string, seeds: readonly number[], folder: string): (row: string) => Promise<Call[]> {
  const modules = MEASURING_MODULES.map((name) => join(import.meta.dirname, name))
  const cache = new ResultCache<Call[]>(folder, root, modules)
  const playOnce = (row: string, seed: number) => play(loadFrom(root, 'rollcall/sim').Simulation, SITUATIONS[row], seed)
  return async (row) => {
    const runs: Call[][] = []
    for (const seed of seeds) runs.push(await cache.get([row, seed], () => playOnce(row, seed)))
    return runs.flat()
  }
}

const { values } = parseArgs({
  options: {
    base: { type: 'string', default: LAST_RELEASE },
    build: { type: 'string', default: 'current' },
    seeds: { type: 'string', default: '1' },
    rows: { type: 'string', default: '' },
    cache: { type: 'string' },
  },
})
const seeds = values.seeds.split(',').map((seed) => positiveInteger('seeds', seed))
const rows = Object.keys(SITUATIONS).filter((row) => new RegExp(values.rows).test(row))
assert(rows.length > 0, `--rows matches none of these:\n${Object.keys(SITUATIONS).join('\n')}`)
const [playBase, playBuild] = (['base', 'build'] as const).map((flag) =>
  playerOf(folderOf(flag, values[flag]), seeds, values.cache ?? storeFolder('comparison')),
)

const worse: string[] = []
printHeader('Situation', values.base, values.build)
for (const row of rows) {
  const [base, build] = [await playBase(row), await playBuild(row)]
  printRow(row, cellOf(SITUATIONS[row], base), cellOf(SITUATIONS[row], build))
  worse.push(...regressions(scoreOf(base), scoreOf(build)).map((how) => `"${row}" ${how}.`))
}
const verdict = worse.length === 0 ? 'no row is' : 'these rows are'
console.log(`\nOn the seeds ${seeds.join(', ')}, ${verdict} worse than in ${values.base}.`)
for (const line of worse) console.log(line)

/**
 * What partial and shared faults among five backends cost a pool, HAProxy and nginx, on real sockets:
 * `node dist/test/programs/routing/partial/main.js`. Needs root, `ip`, `nft`, `haproxy`, `nginx` and an idle machine.
 * It takes about two minutes on two cores. The exit status is 1 if the pool misses a limit: 25, 2, 6, 2 and 0 %, in the
 * order of the table in benchmarks.md.
 *
 * --faults A,B      Only these faults. Default: those with a limit.
 * --runs N          Prints the medians of N runs, each with other arrivals. Default: 3.
 * --parallel N      How many runs play at once. Default: four for each core.
 * --build VERSION   The pool of this release or built folder. Default: current.
 */
import assert from 'node:assert/strict'
import { availableParallelism } from 'node:os'
import { parseArgs } from 'node:util'
import { folderOf } from '../../../compatibility/builds.ts'
import { median } from '../../bench/figures.ts'
import { judge, positiveInteger, printTable } from '../../bench/program.ts'
import { assertCanRun, runIsolated } from '../isolated.ts'
import { MOST_LAG_MS } from '../layout.ts'
import { PARTIAL_FAULTS, type Score } from './faults.ts'
import { type PartialRun, POOL } from './measure.ts'

const RUNS_PER_CORE = 4
/** Above this, processes often wait for a core. */
const MOST_LOAD = 0.75

type Run = PartialRun & { readonly fault: string }

/** In waves, since the start of one run would stall those that are measuring. */
async function playAll(faults: readonly string[], runCount: number, parallel: number, root: string): Promise<Run[]> {
  const waiting = faults.flatMap((fault) => Array.from({ length: runCount }, (_, run) => ({ fault, seed: run + 1 })))
  const play = async ({ fault, seed }: (typeof waiting)[number]): Promise<Run> => {
    const run = await runIsolated('partial', fault, seed, root)
    const cells = Object.entries(run.scores).map(([router, score]) => `${router} ${cellOf(fault, score)}`)
    console.error(`${fault} ${seed}: ${cells.join(' | ')} | longest stall ${run.stallMs.toFixed(0)} ms`)
    return { ...run, fault }
  }
  const runs: Run[] = []
  while (waiting.length > 0) runs.push(...(await Promise.all(waiting.splice(0, parallel).map(play))))
  return runs
}

/** A figure that is not the loss could hide one, which is then added. */
function cellOf(fault: string, { figure, lost }: Score): string {
  const hidesLoss = PARTIAL_FAULTS[fault].figure !== undefined && lost > 0
  return `${figure.toFixed(1)}%${hidesLoss ? ` (${lost.toFixed(1)}% lost)` : ''}`
}

function report(faults: readonly string[], runs: readonly Run[]): void {
  const routers = Object.keys(runs[0].scores)
  const medianOf = (fault: string, router: string): Score => {
    const scores = runs.filter((run) => run.fault === fault).map((run) => run.scores[router])
    return { figure: median(scores.map(({ figure }) => figure)), lost: median(scores.map(({ lost }) => lost)) }
  }
  console.log()
  printTable(
    ['Fault', ...routers],
    faults.map((fault) => [PARTIAL_FAULTS[fault].title, ...routers.map((one) => cellOf(fault, medianOf(fault, one)))]),
  )

  const stallMs = Math.max(...runs.map((run) => run.stallMs))
  const load = Math.max(...runs.map((run) => run.load))
  const conditions = `the longest stall was ${stallMs.toFixed(0)} ms, and up to ${(100 * load).toFixed(0)}% of the CPU was used`
  const wasBusy = stallMs > MOST_LAG_MS || load > MOST_LOAD
  console.log(`${wasBusy ? 'NOTE the machine was too busy for these figures' : 'The machine kept up'}: ${conditions}.`)

  for (const fault of faults) {
    const [{ limit }, { figure }] = [PARTIAL_FAULTS[fault], medianOf(fault, POOL)]
    if (limit !== undefined)
      judge(`under "${fault}", the pool's ${figure.toFixed(2)}% is at most ${limit}%`, figure <= limit)
  }
}

const { values } = parseArgs({
  options: {
    faults: { type: 'string' },
    runs: { type: 'string', default: '3' },
    parallel: { type: 'string', default: `${RUNS_PER_CORE * availableParallelism()}` },
    build: { type: 'string', default: 'current' },
  },
})
const all = Object.keys(PARTIAL_FAULTS)
const faults = values.faults?.split(',') ?? all.filter((fault) => PARTIAL_FAULTS[fault].limit !== undefined)
for (const fault of faults) assert(all.includes(fault), `--faults takes ${all.join(', ')}; got "${fault}"`)
const [runs, parallel] = [positiveInteger('runs', values.runs), positiveInteger('parallel', values.parallel)]
assertCanRun(['haproxy', 'nginx'])
report(faults, await playAll(faults, runs, parallel, folderOf('build', values.build)))

/**
 * The CPU time that a pool adds to a call, among 10 and 1,000 peers, in two versions that take turns:
 * `node dist/test/programs/bench/pool.js`. It takes about 40 s. The exit status is 1 if a ratio is over 1.15.
 *
 * --base VERSION    A release, a built folder or `current`. Default: the last release.
 * --build VERSION   The same. Default: current.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { parseArgs } from 'node:util'
import type { Pool } from '../../../src/index.ts'
import { folderOf, LAST_RELEASE } from '../../compatibility/builds.ts'
import { type OrdinaryMetadata, podNames } from '../../ordinary.ts'
import { median } from './figures.ts'
import { poolOf } from './fixed-pool.ts'
import { judge } from './program.ts'
import { printHeader, printRow } from './topics/table.ts'
import { type Turn, warmUpInTurns } from './warm-up.ts'

const MOST_RATIO = 1.15
const SIZES = [10, 1000]
/** Many short turns, since the speed of a machine drifts. */
const PAIRS = 30
const TURN_MS = 50
const CALLERS = 10
const CALLS_EACH = 10

interface Kind {
  readonly hasWeights?: boolean
  readonly hasKeys?: boolean
  readonly failsEvery?: number
}

const KINDS: Readonly<Record<string, Kind>> = {
  plain: {},
  'with `weight`': { hasWeights: true },
  'with `key`': { hasKeys: true },
  '1 in 100 fails': { failsEvery: 100 },
}

/** Returns a function that makes calls for one turn of CPU time. Its cost is in microseconds. */
function meterOf(pool: Pool<string, OrdinaryMetadata>, { hasKeys, failsEvery = Infinity }: Kind) {
  const failure = new Error('status 503')
  const fail = (): Promise<never> => Promise.reject(failure)
  let calls = 0
  const caller = async (): Promise<void> => {
    for (let call = 0; call < CALLS_EACH; call++) {
      try {
        await pool.run(++calls % failsEvery === 0 ? fail : () => {}, hasKeys ? { key: calls } : {})
      } catch (error) {
        if (error !== failure) throw error
      }
    }
  }
  return async (): Promise<Turn> => {
    const [callsBefore, microsBefore] = [calls, cpuMicros()]
    while (cpuMicros() - microsBefore < TURN_MS * 1000) {
      await Promise.all(Array.from({ length: CALLERS }, caller))
      // The pool's timers count too.
      await nextTurn()
    }
    return { calls: calls - callsBefore, cost: (cpuMicros() - microsBefore) / (calls - callsBefore) }
  }
}

function cpuMicros(): number {
  const { user, system } = process.cpuUsage()
  return user + system
}

/** The microseconds of a call, in each pair of turns and for each root. */
async function measure(roots: readonly string[], size: number, kind: Kind): Promise<number[][]> {
  const pools = roots.map((root) => poolOf(root, podNames(size), kind))
  const meters = pools.map((pool) => meterOf(pool, kind))
  await warmUpInTurns(meters)
  const pairs: number[][] = []
  // Neither always goes first.
  for (const order = [0, 1]; pairs.length < PAIRS; order.reverse()) {
    const pair: number[] = []
    for (const index of order) pair[index] = (await meters[index]()).cost
    pairs.push(pair)
  }
  await Promise.all(pools.map((pool) => pool.close()))
  return pairs
}

const { values } = parseArgs({
  options: {
    base: { type: 'string', default: LAST_RELEASE },
    build: { type: 'string', default: 'current' },
  },
})
const roots = [folderOf('base', values.base), folderOf('build', values.build)]

// The compiler's work would count against the first row.
await measure(roots, SIZES[0], {})

let worst = 0
printHeader('Call', 'Peers', 'CPU, µs', `Ratio to ${values.base}`)
for (const [title, kind] of Object.entries(KINDS)) {
  for (const size of SIZES) {
    const pairs = await measure(roots, size, kind)
    const ratio = median(pairs.map(([base, build]) => build / base))
    printRow(title, size, median(pairs.map(([, build]) => build)), ratio.toFixed(2))
    worst = Math.max(worst, ratio)
  }
}
console.log()
judge(`a call costs at most ${MOST_RATIO} times the CPU that it does in ${values.base}`, worst <= MOST_RATIO)

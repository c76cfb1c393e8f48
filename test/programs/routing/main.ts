/**
 * What one broken backend of four costs the example gateway, HAProxy and a pool, as real processes:
 * `node dist/test/programs/routing/main.js`. Needs root, `ip`, `nft`, `haproxy`, the git history and an idle machine.
 * The exit status is 1 if the gateway loses over 8 of 800 requests, or does not use the backend within 15 s of its repair.
 *
 * --faults A,B     Only these faults. Each takes about half a minute.
 * --runs N         Prints the medians of N runs. Default: 1.
 * --parallel N     How many namespaces share the faults of a run. Each needs about a core. Default: 1.
 * --gateway-only   Leaves out the other routers. Each namespace then needs about a quarter of a core.
 * --throughput     Instead compares the requests a second of the gateway with those of the last release's, for a minute.
 *
 * partial/main.ts has the faults that leave a backend partly working, or that all backends share.
 */
import assert from 'node:assert/strict'
import { parseArgs } from 'node:util'
import { LAST_RELEASE, rootOf } from '../../compatibility/builds.ts'
import { median } from '../bench/figures.ts'
import { judge, positiveInteger, printTable } from '../bench/program.ts'
import { type Cost, type Costs, FAULTS, REQUESTS } from './faults.ts'
import { assertCanRun, runIsolated } from './isolated.ts'
import { GATEWAY, OLD_GATEWAY } from './routers.ts'

const MOST_FAILED = 8
const MOST_RECOVERY_SECONDS = 15
const LEAST_THROUGHPUT = 0.95

async function runFaults(faults: readonly string[], parallel: number, isGatewayOnly: boolean): Promise<Costs> {
  const shares = Array.from({ length: Math.min(parallel, faults.length) }, (_, share) =>
    faults.filter((_fault, index) => index % parallel === share),
  )
  return Object.assign({}, ...(await Promise.all(shares.map((share) => runIsolated('faults', share, isGatewayOnly)))))
}

async function compareFaults(
  faults: readonly string[],
  runCount: number,
  parallel: number,
  isGatewayOnly: boolean,
): Promise<void> {
  const runs: Costs[] = []
  while (runs.length < runCount) runs.push(await runFaults(faults, parallel, isGatewayOnly))

  const routers = Object.keys(runs[0][faults[0]])
  const costOf = (fault: string, router: string): Cost => {
    const middle = (field: keyof Cost) => median(runs.map((run) => run[fault][router][field]))
    return { failed: middle('failed'), slow: middle('slow'), recoverySeconds: middle('recoverySeconds') }
  }
  const print = (title: string, cell: (cost: Cost) => string) =>
    printTable(
      [title, ...routers],
      faults.map((fault) => [fault, ...routers.map((router) => cell(costOf(fault, router)))]),
    )
  console.log(runCount === 1 ? '' : `\nMedians of ${runCount} runs\n`)
  print(`Failed requests of ${REQUESTS}`, ({ failed, slow }) => `${failed}${slow > 0 ? `, and ${slow} slow` : ''}`)
  print('Seconds until it is used again', ({ recoverySeconds }) =>
    recoverySeconds === Infinity ? 'never' : recoverySeconds.toFixed(1),
  )

  for (const fault of faults) {
    const { mostFailed = MOST_FAILED } = FAULTS[fault]
    judge(
      `the gateway loses at most ${mostFailed} requests under "${fault}"`,
      costOf(fault, GATEWAY).failed <= mostFailed,
    )
  }
  judge(
    `the gateway uses a repaired backend within ${MOST_RECOVERY_SECONDS} s`,
    faults.every((fault) => costOf(fault, GATEWAY).recoverySeconds <= MOST_RECOVERY_SECONDS),
  )
}

async function compareThroughput(): Promise<void> {
  const pairs = await runIsolated('throughput')
  printTable(
    [`Medians of ${pairs.length} pairs`, 'Requests a second', 'CPU µs per request'],
    [OLD_GATEWAY, GATEWAY].map((router) => [
      router,
      median(pairs.map((pair) => pair[router].perSecond)).toFixed(0),
      median(pairs.map((pair) => pair[router].cpuMicros)).toFixed(0),
    ]),
  )
  const ratios = pairs.map((pair) => pair[GATEWAY].perSecond / pair[OLD_GATEWAY].perSecond)
  const [middle, least, most] = [median(ratios), Math.min(...ratios), Math.max(...ratios)]
  console.log(`The median ratio is ${middle.toFixed(2)}, in a range of ${least.toFixed(2)} to ${most.toFixed(2)}.`)
  judge(`the gateway serves at least ${LEAST_THROUGHPUT} of the requests of ${OLD_GATEWAY}`, middle >= LEAST_THROUGHPUT)
}

const { values } = parseArgs({
  options: {
    faults: { type: 'string' },
    runs: { type: 'string', default: '1' },
    parallel: { type: 'string', default: '1' },
    'gateway-only': { type: 'boolean', default: false },
    throughput: { type: 'boolean', default: false },
  },
})
const all = Object.keys(FAULTS)
const faults = values.faults?.split(',') ?? all
for (const name of faults) assert(all.includes(name), `There is no fault "${name}". Choose from ${all.join(', ')}.`)
const [runs, parallel] = [positiveInteger('runs', values.runs), positiveInteger('parallel', values.parallel)]
assertCanRun(values.throughput || values['gateway-only'] ? [] : ['haproxy'])

// Builds the release now, before anything is timed.
if (!values['gateway-only'] || values.throughput) rootOf(LAST_RELEASE)
await (values.throughput ? compareThroughput() : compareFaults(faults, runs, parallel, values['gateway-only']))

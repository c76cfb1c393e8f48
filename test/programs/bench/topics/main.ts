/**
 * Topics and requests beside Redis, NATS and bare datagrams. src/docs/internals/benchmarks.md has the method.
 *
 *     node dist/test/programs/bench/topics/main.js [--quick] [--vs FOLDER | --previous | --thread]
 *       [--path 1500|machine] [--rounds 5]
 *
 * `--vs` compares with the build in another checkout instead, `--previous` with the latest release, and `--thread` the
 * protocol thread with inline. `--quick` is for tuning: only rollcall's throughput, in short rounds.
 */
import { cpus } from 'node:os'
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { LAST_RELEASE, rootOf } from '../../../compatibility/builds.ts'
import { median } from '../figures.ts'
import { warmUpInTurns } from '../warm-up.ts'
import { idleLatency, type Measure, requestLatency, throughput } from './measures.ts'
import { besideBrokers, builds, PATHS, type System } from './systems.ts'
import { numberText, printHeader, printRow } from './table.ts'
import { Trio } from './trio.ts'

const { values } = parseArgs({
  options: {
    quick: { type: 'boolean', default: false },
    vs: { type: 'string' },
    previous: { type: 'boolean', default: false },
    thread: { type: 'boolean', default: false },
    path: { type: 'string' },
    rounds: { type: 'string', default: '5' },
  },
})
const rounds = Number(values.rounds)
const roundMs = values.quick ? 400 : 1000
const paths = PATHS.filter(({ name }) => name === (values.path ?? name))
if (!(Number.isInteger(rounds) && rounds > 0)) throw new Error('--rounds must be a positive integer')
if (paths.length === 0) throw new Error(`--path must be one of ${PATHS.map(({ name }) => name).join(', ')}`)
if ([values.vs, values.previous, values.thread].filter(Boolean).length > 1) {
  throw new Error('Give only one of --vs, --previous and --thread')
}

async function chooseSystems(): Promise<readonly System[]> {
  const current = { title: 'This build' }
  if (values.thread) return builds(paths, { title: 'Thread', thread: true }, { title: 'Inline' })
  if (values.vs !== undefined) return builds(paths, current, { title: values.vs, root: resolve(values.vs) })
  if (values.previous) return builds(paths, current, { title: LAST_RELEASE, root: rootOf(LAST_RELEASE) })
  return values.quick ? builds(paths, current) : besideBrokers(paths)
}

interface Row {
  readonly system: System
  readonly trio: Trio
}

/** Prints the median of each column's samples, and in brackets its ratio to the baseline's. */
async function printTable(rows: readonly Row[], measures: readonly Measure[], ms: number): Promise<void> {
  for (const { run, leastCalls } of measures) {
    await warmUpInTurns(
      rows.map(
        ({ trio }) =>
          () =>
            run(trio, ms / 4),
      ),
      leastCalls,
    )
  }
  const columns = new Map<string, Map<System, readonly number[]>>()
  for (const measure of measures) {
    for (let round = 0; round < rounds; round++) {
      // The systems take turns, back and forth, so that a change in the machine's speed affects all alike.
      for (const { system, trio } of round % 2 === 0 ? rows : rows.toReversed()) {
        for (const [title, samples] of Object.entries((await measure.run(trio, ms)).samples)) {
          const column = columns.get(title) ?? new Map<System, readonly number[]>()
          columns.set(title, column.set(system, [...(column.get(system) ?? []), ...samples]))
        }
      }
    }
  }
  console.log()
  printHeader('System', ...columns.keys())
  for (const { system } of rows) {
    const cells = [...columns.values()].map((column) => {
      const figure = median(column.get(system) ?? [])
      if (system.baseline === undefined) return figure
      return `${numberText(figure)} (${(figure / median(column.get(system.baseline) ?? [])).toFixed(2)})`
    })
    printRow(system.title, ...cells)
  }
}

const rows: Row[] = []
for (const system of await chooseSystems()) {
  const trio = new Trio()
  await trio.open(system.options)
  rows.push({ system, trio })
}

console.log(`Node ${process.versions.node}, ${cpus().length} × ${cpus()[0]?.model}`)
await printTable(rows, [throughput(100), throughput(5000)], roundMs)
if (!values.quick) {
  const withRequests = rows.filter(({ system }) => system.options.kind !== 'datagrams')
  for (const { trio } of withRequests) await trio.subscribers[0].call('echo')
  const measures = [requestLatency(100), requestLatency(5000), requestLatency(100_000), idleLatency]
  await printTable(withRequests, measures, roundMs / 2)
}
await Promise.all(rows.map(({ trio }) => trio.stop()))
process.exit() // ends the brokers

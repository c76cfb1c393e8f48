/** Makes one search, and prints what it took as JSON: `search.js WORKERS [RUNS]`. It reads the CPU time of threads from /proc. */
import '../../../../sim/node/index.ts'
import { readdirSync, readFileSync } from 'node:fs'
import { checkProperty } from '../../../../sim/index.ts'

export interface Cost {
  readonly runs: number
  readonly seconds: number
  /** Of all threads, also those that compile and collect garbage. */
  readonly cpuSeconds: number
  /** Of the busiest thread that made runs. */
  readonly shareSeconds: number
}

const [workers, runs] = process.argv.slice(2).map(Number)

const threads = (): string[] => readdirSync('/proc/self/task')
const helpers = new Set(threads().filter((id) => id !== String(process.pid)))
let shareSeconds = 0

function sample(): void {
  for (const id of threads().filter((one) => !helpers.has(one))) {
    try {
      shareSeconds = Math.max(shareSeconds, parseInt(readFileSync(`/proc/self/task/${id}/schedstat`, 'utf8')) / 1e9)
    } catch {
      // The thread has just ended.
    }
  }
}

// A worker's time cannot be read once it has ended.
if (workers !== 1) setInterval(sample, 100).unref()
const startMs = performance.now()
const coverage = await checkProperty(new URL('property.js', import.meta.url), { workers, runs })
const seconds = (performance.now() - startMs) / 1000
sample()
const { user, system } = process.cpuUsage()
console.log(
  JSON.stringify({ runs: coverage.runs, seconds, cpuSeconds: (user + system) / 1e6, shareSeconds } satisfies Cost),
)

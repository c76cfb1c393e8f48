/**
 * Topics beside Redis pub/sub, beside release 0.3, or on the protocol thread beside inline. src/docs/benchmarks.md has the method.
 *
 *     node dist/test/programs/bench/topics/main.js [--thread | --previous]
 */
import { cpus } from 'node:os'
import { parseArgs } from 'node:util'
import { median, spread } from '../figures.ts'
import { startRedis } from './redis.ts'
import { printHeader, printRow } from './table.ts'
import { Trio } from './trio.ts'

const ROUNDS = 3
const ROUND_MS = 1000
const WARM_UP_MS = 2500
const LATENCY_SAMPLES = 300

async function measureRate(trio: Trio, bytes: number): Promise<{ readonly rate: number; readonly cpuMicros: number }> {
  const cpuBefore = await trio.total('cpuMicros')
  const startedAt = performance.now()
  const count = await trio.publisher.call('flood', bytes, ROUND_MS)
  await trio.delivered(count)
  const rate = (1000 * count) / (performance.now() - startedAt)
  return { rate, cpuMicros: ((await trio.total('cpuMicros')) - cpuBefore) / count }
}

/** Milliseconds from each call of `publish` to each subscriber's handler. */
async function measureLatencies(trio: Trio): Promise<readonly number[]> {
  for (const remote of trio.subscribers) await remote.call('recordArrivals')
  const sentAt = await trio.publisher.call('trickle', 100, LATENCY_SAMPLES)
  await trio.delivered(LATENCY_SAMPLES)
  const arrivals = await Promise.all(trio.subscribers.map((remote) => remote.call('arrivals')))
  return arrivals.flatMap((times) => times.map((at, index) => (at - (sentAt[index] as number)) / 1000))
}

function compare<Result>(title: string, results: readonly Result[], figure: (result: Result) => number): void {
  const [ours = NaN, theirs = NaN] = results.map(figure)
  printRow(title, ours, theirs, (ours / theirs).toFixed(2))
}

const {
  values: { thread, previous },
} = parseArgs({
  options: { thread: { type: 'boolean', default: false }, previous: { type: 'boolean', default: false } },
})
const redis = thread || previous ? undefined : await startRedis()
const trios = [new Trio(), new Trio()] as const
await Promise.all([
  trios[0].open({ thread }),
  trios[1].open(redis === undefined ? { version: previous ? '0.3' : 'current' } : { redis: redis.options }),
])

console.log(`Node ${process.versions.node}, ${cpus().length} × ${cpus()[0]?.model}\n`)
const builds = previous ? ['This build', '0.3'] : ['Thread', 'Inline']
printHeader('Measure', ...(redis === undefined ? builds : ['rollcall, encrypted', redis.title]), 'Ratio')
for (const [size, bytes] of [
  ['100 B', 100],
  ['5 kB', 5000],
] as const) {
  const results = trios.map((trio) => ({ trio, rates: [] as number[], costs: [] as number[] }))
  for (const trio of trios) await trio.delivered(await trio.publisher.call('flood', bytes, WARM_UP_MS))
  // The systems take turns, so that a change in the machine's speed affects both.
  for (let round = 0; round < ROUNDS; round++) {
    for (const { trio, rates, costs } of results) {
      const { rate, cpuMicros } = await measureRate(trio, bytes)
      rates.push(rate)
      costs.push(cpuMicros)
    }
  }
  compare(`${size}, messages a second`, results, ({ rates }) => median(rates))
  compare(`${size}, CPU per message, µs`, results, ({ costs }) => median(costs))
}
const latencies = [spread(await measureLatencies(trios[0])), spread(await measureLatencies(trios[1]))]
compare('Idle latency, median, ms', latencies, ({ medianMs }) => medianMs)
compare('Idle latency, p99, ms', latencies, ({ mostMs }) => mostMs)
await Promise.all(trios.map((trio) => trio.stop()))

/**
 * One busy key on Postgres, as an object and as one conditional UPDATE: `npm run bench -- busy-key`.
 * It needs `initdb` and `postgres`, and starts a server of its own.
 *
 * --callers N     Calls at a time. Default: 128.
 * --rounds N      Turns of one second for each contestant and row. Default: 5.
 * --previous      Adds the objects of the last release.
 */
import assert from 'node:assert/strict'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { parseArgs } from 'node:util'
import { LAST_RELEASE, rootOf } from '../../../compatibility/builds.ts'
import { SLOW_COMMITS, withServer } from '../../../examples/backends/servers.ts'
import { median } from '../figures.ts'
import { installPackages } from '../peers.ts'
import { judge, positiveInteger } from '../program.ts'
import { printHeader, printRow } from '../topics/table.ts'
import { warmUpInTurns } from '../warm-up.ts'
import { type Contestant, objectsOf, oneUpdate, SCHEMA } from './contestants.ts'

const TURN_MS = 1000
const WARM_UP_TURN_MS = 250
const LEAST_RATIO = 2

interface Row {
  readonly title: string
  /** `price` rises with each call. */
  readonly call: (contestant: Contestant, price: number) => Promise<unknown>
  readonly callers?: number
  /** It must reach `LEAST_RATIO`. */
  readonly isJudged?: boolean
}

const mostlyLow = (price: number): number => (price % 10 === 0 ? price : 0)

const ROWS: readonly Row[] = [
  { title: 'All accepted', call: ({ local }) => local.raise(), isJudged: true },
  // Not every other call, which would give each caller a fixed pattern.
  {
    title: 'Half are reads',
    call: ({ local }) => (Math.random() < 0.5 ? local.look() : local.raise()),
    isJudged: true,
  },
  { title: '90 % refused by value', call: ({ local }, price) => local.bid(mostlyLow(price)), isJudged: true },
  { title: 'The same, from another member', call: ({ remote }, price) => remote.bid(mostlyLow(price)) },
  { title: '90 % refused by a throw', call: ({ local }, price) => local.bidOrThrow(mostlyLow(price)) },
  { title: 'All accepted, one caller', call: ({ local }) => local.raise(), callers: 1 },
]

const { values: flags } = parseArgs({
  options: {
    callers: { type: 'string', default: '128' },
    rounds: { type: 'string', default: '5' },
    previous: { type: 'boolean', default: false },
  },
})
const [CALLERS, ROUNDS] = [positiveInteger('callers', flags.callers), positiveInteger('rounds', flags.rounds)]

/** Calls per second in one turn. Throws unless the database has exactly the bids that were accepted. */
async function rateOf(contestant: Contestant, { call, callers = CALLERS }: Row, pool, ms = TURN_MS): Promise<number> {
  const stored = async () => (await pool.query('SELECT * FROM lots WHERE id = $1', [contestant.name])).rows[0]
  let { price, accepted } = await stored()
  let calls = 0
  const startMs = performance.now()
  async function caller(): Promise<void> {
    for (; performance.now() < startMs + ms; calls++) if ((await call(contestant, ++price)) === true) accepted++
  }
  await Promise.all(Array.from({ length: callers }, caller))
  const rate = (1000 * calls) / (performance.now() - startMs)
  assert.equal((await stored()).accepted, accepted, `${contestant.name} has lost or doubled a bid`)
  return rate
}

/** The rates of each contestant after a warm-up, by round. Every other round has the opposite order. */
async function race(contestants: readonly Contestant[], row: Row, pool): Promise<number[][]> {
  await warmUpInTurns(
    contestants.map((contestant) => async () => {
      const rate = await rateOf(contestant, row, pool, WARM_UP_TURN_MS)
      return { calls: (rate * WARM_UP_TURN_MS) / 1000, cost: 1 / rate }
    }),
  )
  const rates = new Map(contestants.map((contestant) => [contestant, [] as number[]]))
  for (let round = 0; round < ROUNDS; round++) {
    for (const contestant of round % 2 === 0 ? contestants : contestants.toReversed())
      rates.get(contestant)!.push(await rateOf(contestant, row, pool))
  }
  return [...rates.values()]
}

async function compare(address: string): Promise<void> {
  await using stack = new AsyncDisposableStack()
  const pool = new Pool({ connectionString: `postgres://postgres@${address}/postgres`, idleTimeoutMillis: 0 })
  // end() resolves before the connections have closed, and the server may stop first.
  stack.defer(() => pool.on('error', () => {}).end())
  await pool.query(SCHEMA)
  const contestants = [oneUpdate('One `UPDATE`', pool), stack.use(await objectsOf('current', 'Object', pool))]
  if (flags.previous) contestants.push(stack.use(await objectsOf(LAST_RELEASE, `Object, ${LAST_RELEASE}`, pool)))
  for (const contestant of contestants) {
    await pool.query('INSERT INTO lots (id) VALUES ($1)', [contestant.name])
  }

  printHeader('Calls per second', ...contestants.map(({ name }) => name), 'Ratio')
  const judged = new Map<string, number>()
  for (const row of ROWS) {
    const rates = await race(contestants, row, pool)
    const ratio = median(rates[1]!.map((rate, round) => rate / rates[0]![round]!))
    printRow(row.title, ...rates.map(median), ratio.toFixed(1))
    if (row.isJudged) judged.set(row.title, ratio)
  }
  console.log()
  for (const [title, ratio] of judged) judge(`"${title}" has a ratio of at least ${LEAST_RATIO}`, ratio >= LEAST_RATIO)
}

const { Pool } = createRequire(join(installPackages({ pg: '8.23.1' }), 'package.json'))('pg')
if (flags.previous) rootOf(LAST_RELEASE)
console.log(`Node ${process.version}, ${CALLERS} callers, a pool of 10, medians of ${ROUNDS} rounds\n`)
await withServer('postgres', compare, SLOW_COMMITS)

/**
 * Plays the same scenarios on two versions, and lists each measure that got worse:
 *
 *     node dist/test/programs/regressions/main.js [--base VERSION] [--build VERSION] [--from SEED] [--scenarios N]
 *       [--seconds N] [--set NAME=VALUE]... [--replay SEED [--repeat N] [--shrink MEASURE]] [--reseed N]
 *       [--trades FILE] [--workers N] [--cache FOLDER]
 *
 * src/docs/internals/release-checks.md explains the flags.
 * The exit status is 1 if something got worse or a trade no longer applies, and 2 if the versions could not be compared.
 */
import { availableParallelism } from 'node:os'
import { join, resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { folderOf, LAST_RELEASE } from '../../compatibility/builds.ts'
import { storeFolder } from '../../compatibility/store.ts'
import { ROOT } from '../../repository.ts'
import { CHOICES, CONDITIONS } from './conditions.ts'
import { type Job, type Pair, Players } from './pairs.ts'
import { findingsText, pairText, tradesText } from './report.ts'
import { shrink } from './shrink.ts'
import { readTrades, stillApplies, type Trade } from './trades.ts'
import { judge, type Replay } from './verdict.ts'

const TRADES = join(ROOT, 'test/programs/regressions/trades.json')
const DEFAULT_SCENARIOS = 600
/** Each worker has to compile both versions before it is fast. */
const MOST_WORKERS = 4
/** The part of `--seconds` that goes to new scenarios. The rest is for replays. */
const SCREENING_SHARE = 0.6

async function main(): Promise<number> {
  const { values } = parseArgs({
    options: {
      base: { type: 'string' },
      build: { type: 'string', default: 'current' },
      from: { type: 'string' },
      scenarios: { type: 'string' },
      seconds: { type: 'string' },
      set: { type: 'string', multiple: true, default: [] },
      replay: { type: 'string' },
      repeat: { type: 'string' },
      shrink: { type: 'string' },
      reseed: { type: 'string' },
      trades: { type: 'string' },
      workers: { type: 'string' },
      cache: { type: 'string' },
    },
  })
  const whole = (flag: Exclude<keyof typeof values, 'set'>, atLeast: number): number | undefined => {
    const given = values[flag]
    if (given === undefined) return undefined
    if (/^\d{1,12}$/.test(given) && Number(given) >= atLeast) return Number(given)
    throw new Error(`--${flag} must be a whole number of at least ${atLeast}, with up to 12 digits; got ${given}`)
  }
  const [seed, seconds] = [whole('replay', 0), whole('seconds', 1)]
  const scenarios = whole('scenarios', 1) ?? (seconds === undefined ? DEFAULT_SCENARIOS : Infinity)
  const base = values.base ?? LAST_RELEASE
  const build = folderOf('build', values.build)
  // The checked-in trades are those of this checkout.
  const file = values.trades ?? (build === resolve(ROOT) ? TRADES : undefined)
  const trades = file === undefined ? [] : readTrades(file).filter((trade) => trade.base === base)
  const players = new Players({
    base: folderOf('base', base),
    build,
    reseed: whole('reseed', 0) ?? 0,
    fixed: Object.fromEntries(values.set.map(parseCondition)),
    workers: whole('workers', 1) ?? Math.min(MOST_WORKERS, availableParallelism()),
    cache: values.cache ?? storeFolder('comparison'),
  })
  try {
    if (seed === undefined) return await compare(players, trades, whole('from', 0) ?? 1, scenarios, seconds ?? Infinity)
    await replay(players, { seed, repeat: whole('repeat', 0) ?? 0 }, values.shrink)
    return 0
  } finally {
    await players.close()
  }
}

async function replay(players: Players, job: Job, measure: string | undefined): Promise<void> {
  const play = async (one: Job): Promise<Pair> => (await players.play([one].values()))[0]
  const pair = await play(job)
  const shown = measure === undefined ? pair : await shrink(pair, measure, (conditions) => play({ ...job, conditions }))
  console.log(pairText(shown))
}

async function compare(
  players: Players,
  trades: readonly Trade[],
  from: number,
  scenarios: number,
  seconds: number,
): Promise<number> {
  const beganMs = performance.now()
  const hasTime = (share = 1): boolean => performance.now() - beganMs < share * seconds * 1000
  function* jobs(): Generator<Job> {
    for (let seed = from; seed < from + scenarios && hasTime(SCREENING_SHARE); seed++) yield { seed, repeat: 0 }
  }
  const pairs = await players.play(jobs())
  const again: Replay = (replays) => players.play(replays.values())
  const { findings, unexamined } = await judge(pairs, trades, again, hasTime)
  const applies = await Promise.all(trades.map((trade) => stillApplies(trade, again)))
  const verdict = findings.length === 0 ? 'nothing got worse.' : 'these measures got worse:'
  console.log(`In ${pairs.length} scenarios from seed ${from}, ${verdict}`)
  if (findings.length > 0)
    console.log(`${findingsText(findings)}\n\nTo see one scenario, add --replay SEED [--shrink MEASURE].`)
  if (unexamined > 0) console.log(`The time was up before ${unexamined} of the suspects were examined.`)
  if (trades.length > 0) console.log(tradesText(trades, applies))
  return findings.length > 0 || applies.includes(false) ? 1 : 0
}

/** A numeric condition also takes numbers that are never drawn. */
function parseCondition(text: string): [string, unknown] {
  const [given, value] = text.split('=')
  const name = CONDITIONS.find((one) => one === given)
  if (name === undefined) throw new Error(`--set must name one of ${CONDITIONS.join(', ')}; got ${text}`)
  const choices = [...new Set<unknown>(CHOICES[name])]
  if (/^-?\d+(\.\d+)?$/.test(value) && choices.some((one) => typeof one === 'number')) return [name, Number(value)]
  const choice = choices.find((one) => String(one) === value)
  if (choice === undefined) throw new Error(`--set ${name} must be one of ${choices.join(', ')}; got ${value}`)
  return [name, choice]
}

process.exitCode = await main().catch((error: Error) => {
  console.error(error.message)
  return 2
})

/**
 * Plays the same scenarios on two versions, and reports what got worse: `npm run compare -- [FLAG...]`.
 * The exit status is 0 whatever it finds, and 2 if the versions could not be compared.
 *
 * --scenarios N     Default: 100, which take about a minute on two cores.
 * --seconds N       Plays for about this long, in place of a number of scenarios.
 * --from SEED       The first scenario. Default: 1.
 * --base VERSION    The last release (the default), `current`, or the folder of a built checkout.
 * --build VERSION   The same. Default: current.
 * --set NAME=VALUE  Fixes a condition of conditions.ts. It is repeatable.
 * --replay SEED     Prints the conditions and measures of one scenario. `--repeat N` gives it other random numbers.
 * --shrink MEASURE  Reduces a replay to the conditions that the loss in this measure needs.
 * --reseed N        Is added to the build's simulation seeds. It shows the noise between a version and itself.
 * --workers N       Default: the cores, up to 4.
 * --cache FOLDER    Where measures are kept until a version or this program changes. Default: in git's directory.
 */
import { availableParallelism } from 'node:os'
import { parseArgs } from 'node:util'
import { folderOf, LAST_RELEASE } from '../../compatibility/builds.ts'
import { storeFolder } from '../../compatibility/store.ts'
import { CHOICES, CONDITIONS } from './conditions.ts'
import { type Job, type Pair, Players } from './pairs.ts'
import { findingsText, meansText, pairText } from './report.ts'
import { shrink } from './shrink.ts'
import { judge, type Replay } from './verdict.ts'

const DEFAULT_SCENARIOS = 100
/** Each worker has to compile both versions before it is fast. */
const MOST_WORKERS = 4
/** The part of `--seconds` that goes to new scenarios. The rest is for replays. */
const SCREENING_SHARE = 0.6

async function main(): Promise<void> {
  const { values } = parseArgs({
    options: {
      base: { type: 'string', default: LAST_RELEASE },
      build: { type: 'string', default: 'current' },
      from: { type: 'string' },
      scenarios: { type: 'string' },
      seconds: { type: 'string' },
      set: { type: 'string', multiple: true, default: [] },
      replay: { type: 'string' },
      repeat: { type: 'string' },
      shrink: { type: 'string' },
      reseed: { type: 'string' },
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
  const players = new Players({
    base: folderOf('base', values.base),
    build: folderOf('build', values.build),
    reseed: whole('reseed', 0) ?? 0,
    fixed: Object.fromEntries(values.set.map(parseCondition)),
    workers: whole('workers', 1) ?? Math.min(MOST_WORKERS, availableParallelism()),
    cache: values.cache ?? storeFolder('comparison'),
  })
  try {
    if (seed === undefined) await compare(players, whole('from', 0) ?? 1, scenarios, seconds ?? Infinity)
    else await replay(players, { seed, repeat: whole('repeat', 0) ?? 0 }, values.shrink)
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

async function compare(players: Players, from: number, scenarios: number, seconds: number): Promise<void> {
  const beganMs = performance.now()
  const hasTime = (share = 1): boolean => performance.now() - beganMs < share * seconds * 1000
  function* jobs(): Generator<Job> {
    for (let seed = from; seed < from + scenarios && hasTime(SCREENING_SHARE); seed++) yield { seed, repeat: 0 }
  }
  const pairs = await players.play(jobs())
  console.log(`${meansText(pairs)}\n`)
  const again: Replay = (replays) => players.play(replays.values())
  const { findings, unexamined } = await judge(pairs, again, hasTime)
  const verdict = findings.length === 0 ? 'nothing got worse beyond chance.' : 'these measures got worse beyond chance:'
  console.log(`In ${pairs.length} scenarios from seed ${from}, ${verdict}`)
  if (findings.length > 0)
    console.log(`${findingsText(findings)}\n\nTo see one scenario, add --replay SEED [--shrink MEASURE].`)
  if (unexamined > 0) console.log(`The time was up before ${unexamined} of the suspects were examined.`)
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

await main().catch((error: Error) => {
  console.error(error.message)
  process.exitCode = 2
})

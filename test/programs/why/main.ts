/** Faults against verdicts: `node dist/test/programs/why/main.js [SCENARIOS [FIRST_SEED]]`. */
import { columns } from '../../../src/cli/text.ts'
import { FAULTS, play } from './scenarios.ts'

const LEAST_NAMED = 0.95

const [scenarios = 500, firstSeed = 1] = process.argv.slice(2).map(Number)
const outcomes: Awaited<ReturnType<typeof play>>[] = []
for (let seed = firstSeed; seed < firstSeed + scenarios; seed++) {
  const outcome = await play(seed)
  outcomes.push(outcome)
  if (!outcome.isNamed) console.log(`Seed ${seed} missed "${outcome.fault}":\n${outcome.text}\n`)
}

const rows = Object.keys(FAULTS).flatMap((fault) => {
  const verdicts = outcomes
    .filter((outcome) => outcome.fault === fault)
    .map(({ cause, fits }) => `${cause}: ${fits.join(', ')}`)
  return [...new Set(verdicts)]
    .sort()
    .map((verdict) => [fault, verdict, String(verdicts.filter((each) => each === verdict).length)])
})
console.log(columns([['fault', 'cause: what fits', 'runs'], ...rows], 2).join('\n'))

const named = outcomes.filter(({ isNamed }) => isNamed)
const first = outcomes.filter(({ fault, fits }) => FAULTS[fault]!.is.includes(fits[0]!))
const alone = named.filter(({ isCertain }) => isCertain)
const wrong = outcomes.filter(({ isNamed, isCertain }) => isCertain && !isNamed)
console.log(`\nNamed in ${named.length} of ${scenarios}: first in ${first.length}, and alone in ${alone.length}.`)
console.log(`Another fault was named with certainty in ${wrong.length}.`)
console.log(`The slowest survey took ${Math.round(Math.max(...outcomes.map(({ tookMs }) => tookMs)))} virtual ms.`)
if (named.length < LEAST_NAMED * scenarios || wrong.length > 0) process.exitCode = 1

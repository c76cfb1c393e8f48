/** Sends members made-up datagrams: `npm run fuzz -- --inputs 1e7 --seed 1`. Ends with 1 and what did harm, if something does. */
import { parseArgs } from 'node:util'
import { machineMeter } from '../programs/bench/meter.ts'
import { findingText, fuzz } from './fuzz.ts'

/** Datagrams between two lines of progress. */
const TOLD_EACH = 500_000

const { values } = parseArgs({ options: { inputs: { type: 'string', default: '1e6' }, seed: { type: 'string', default: '1' } } })
const [inputs, seed] = [Number(values.inputs), Number(values.seed)]
if (!Number.isSafeInteger(inputs) || inputs < 1 || !Number.isSafeInteger(seed) || seed < 0) {
  process.stderr.write('--inputs must be a whole number above 0, and --seed one from 0 on\n')
  process.exit(2)
}

const say = (text: string): void => void process.stdout.write(`${text}\n`)
const { tally, finding } = await fuzz({
  inputs, seed, meter: machineMeter(),
  tell: (soFar) => soFar.inputs % TOLD_EACH === 0 && say(`${soFar.inputs} datagrams, ${soFar.accepted} of them accepted, ${soFar.joins} joins`),
})
say(finding === undefined ? `${tally.inputs} datagrams did no harm` : findingText(finding))
if (finding !== undefined) process.exitCode = 1

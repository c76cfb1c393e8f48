/**
 * Gives the same rules to nftables and to the simulator. Both must have the connections, lists and marks that the case expects:
 * `node dist/test/programs/hosts/firewalls/main.js [--case NAME] [--seed 1]`. It needs root, and mostly waits, for about two minutes.
 *
 * The rules drop, reject, keep state or block one protocol, in one direction and in both. Idle UDP flows must expire alike.
 *
 * In the output, `from a` gives a new TCP connection and then a new UDP flow. `a>b` means that `a` lists, marks or reaches `b`.
 * Times and removals are printed and not judged.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual, parseArgs } from 'node:util'
import { Namespaces, obstacle, removeOnSignal } from '../namespaces.ts'
import { type Case, EXPIRY_CASE, type Facts, type Observation, RULE_CASES } from './cases.ts'
import { real, simulated } from './networks.ts'

const CASES = [EXPIRY_CASE, ...RULE_CASES]
const CONCURRENCY = 7
/** Spreads the processes' starts, which take most of the CPU time. */
const STAGGER_MS = 3000

const text = (facts: Facts) =>
  Object.entries(facts)
    .map(([name, value]) => `${name}: ${value}`)
    .join('; ')
const seconds = ({ afterMs }: Observation) => `${(afterMs / 1000).toFixed(1)} s`

/** Prints both sides, and returns whether they are as expected. */
function compare(title: string, inKernel: readonly Observation[], inSimulator: readonly Observation[]): boolean {
  const isRight = ({ seen, expected }: Observation) => isDeepStrictEqual(seen, expected)
  const agrees = [...inKernel, ...inSimulator].every(isRight)
  const removals = [inKernel, inSimulator].map((side) => side.at(-1)?.removals)
  console.log(`${title}: ${agrees ? 'agrees' : 'FAILED'} (removals: ${removals[0]} real, ${removals[1]} simulated)`)
  for (const [index, one] of inKernel.entries()) {
    const other = inSimulator[index] as Observation
    console.log(`  ${one.phase} (${seconds(one)} real, ${seconds(other)} simulated)  ${text(one.expected)}`)
    if (!isRight(one)) console.log(`    but nftables has  ${text(one.seen)}`)
    if (!isRight(other)) console.log(`    but the simulator has  ${text(other.seen)}`)
  }
  return agrees
}

async function check({ title, play }: Case, number: number, inSimulator: readonly Observation[]): Promise<boolean> {
  const spaces = new Namespaces(number)
  try {
    return compare(title, await play(real(spaces)), inSimulator)
  } catch (error) {
    console.log(`${title} FAILED: ${String(error)}`)
    return false
  } finally {
    await spaces.close()
  }
}

const { values } = parseArgs({ options: { case: { type: 'string' }, seed: { type: 'string', default: '1' } } })
const cases = CASES.filter(({ title }) => title === (values.case ?? title))
if (cases.length === 0)
  throw new Error(`--case must be one of ${CASES.map(({ title }) => title).join(', ')}; got "${values.case}"`)
const reason = obstacle()
if (reason !== undefined) throw new Error(`This check cannot run: ${reason}`)

// Simulations block the event loop, so they end before any real case starts.
const simulations: Observation[][] = []
for (const { play } of cases) simulations.push(await simulated(Number(values.seed), play))

removeOnSignal()
const queue = cases.entries()
let agreed = 0
async function work(worker: number): Promise<void> {
  await sleep(worker * STAGGER_MS)
  for (const [number, each] of queue) if (await check(each, number, simulations[number] ?? [])) agreed++
}
await Promise.all(Array.from({ length: Math.min(CONCURRENCY, cases.length) }, (_, worker) => work(worker)))
console.log(`${agreed} of ${cases.length} cases agree`)
if (agreed < cases.length) process.exitCode = 1

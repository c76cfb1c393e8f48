/**
 * Plays the scenarios on real hosts: `node dist/test/programs/hosts/main.js` plays those that are short, `main.js all` all of them, and `main.js
 * <words>...` those whose names contain all these words. Exits with 0 if each comes out as in the simulator.
 */
import { obstacle, removeOnSignal } from './namespaces.ts'
import { playReally } from './real.ts'
import { type HostsScenario, SCENARIOS } from './scenarios.ts'

/** How many are played at a time: more would make each other late. */
const AT_A_TIME = 3

/** Plays one, and says how it came out. Returns whether that is as in the simulator. */
async function play(scenario: HostsScenario, number: number): Promise<boolean> {
  const began = Date.now()
  const wrong = await playReally(scenario, number).then(
    () => undefined,
    (error: unknown) => (error instanceof Error ? error.message : String(error)),
  )
  process.stdout.write(
    `${wrong === undefined ? 'holds' : 'DOES NOT HOLD'}: ${scenario.name} (${Math.round((Date.now() - began) / 1000)} s)\n`,
  )
  if (wrong !== undefined) process.stdout.write(`    ${wrong.replaceAll('\n', '\n    ')}\n`)
  return wrong === undefined
}

const words = process.argv.slice(2)
const chosen = SCENARIOS.filter(({ name, isLong }) =>
  words.length === 0 ? isLong !== true : words[0] === 'all' || words.every((word) => name.includes(word)),
)
const reason = obstacle()
if (reason === undefined) {
  removeOnSignal()
  const results: boolean[] = []
  const waiting = [...chosen.entries()]
  const playNext = async (): Promise<void> => {
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift())
      results.push(await play(next[1], next[0]))
  }
  await Promise.all(Array.from({ length: AT_A_TIME }, playNext))
  process.exitCode = results.every(Boolean) ? 0 : 1
} else throw new Error(`This check cannot run: ${reason}`)

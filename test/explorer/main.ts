/**
 * Injects each fault at each packet of each everyday operation, and exits with 1 if a run breaks a promise of the manual.
 *
 *   node dist/test/explorer/main.js --seeds 7                                    all single faults among two to four
 *   node dist/test/explorer/main.js --seeds 7 --sizes 2 --second all --within 1  double faults of pairs
 *
 * These flags take a list with commas, or `all`:
 *   --set-ups      of set-ups.ts (default: lan)
 *   --operations   of operations.ts (default: all)
 *   --faults       of faults.ts (default: all)
 *   --second       the second fault of a run (default: none)
 *
 * The others:
 *   --sizes 2,3,4  the numbers of members
 *   --seeds 1
 *   --within N     the second fault hits one of the N packets after the first (default: any)
 *   --shard 1/2    one of several equal parts of the runs
 *   --build NAME   a release or a built folder in place of this build
 *   --replay PLAN  prints one run, such as 4:drop,6:leave-to
 */
import { parseArgs } from 'node:util'
import { FAULTS } from './faults.ts'
import { type Library, loadLibrary } from './library.ts'
import { OPERATIONS } from './operations.ts'
import { explore, failureText, type Injection, isPossible, play, type Situation } from './runner.ts'
import { SET_UPS } from './set-ups.ts'

/** For each situation. One fault of the protocol often breaks hundreds of runs. */
const SHOWN_PER_RULE = 3

const { values } = parseArgs({
  options: {
    'set-ups': { type: 'string', default: 'lan' },
    operations: { type: 'string', default: 'all' },
    faults: { type: 'string', default: 'all' },
    second: { type: 'string' },
    sizes: { type: 'string', default: '2,3,4' },
    seeds: { type: 'string', default: '1' },
    within: { type: 'string' },
    shard: { type: 'string', default: '1/1' },
    build: { type: 'string', default: 'current' },
    replay: { type: 'string' },
  },
})

function refuse(message: string): never {
  console.error(message)
  process.exit(2)
}

function names<Name extends string>(flag: string, text: string, table: Readonly<Record<Name, unknown>>): Name[] {
  const all = Object.keys(table)
  const chosen = text === 'all' ? all : text.split(',')
  const unknown = chosen.find((name) => !all.includes(name))
  if (unknown !== undefined) refuse(`--${flag} takes ${all.join(', ')}; got "${unknown}"`)
  return chosen as Name[]
}

function whole(flag: string, text: string, least: number): number {
  if (!/^\d{1,15}$/.test(text) || Number(text) < least)
    refuse(`--${flag} takes whole numbers from ${least}; got "${text}"`)
  return Number(text)
}

function planOf(text: string): Injection[] {
  if (text === 'none') return []
  return text.split(',').map((step) => {
    const [packet = '', fault = ''] = step.split(':')
    return { packet: whole('replay', packet, 0), fault: names('replay', fault, FAULTS)[0]! }
  })
}

function* situations(): Generator<Situation> {
  const setUps = names('set-ups', values['set-ups'], SET_UPS)
  const operations = names('operations', values.operations, OPERATIONS)
  const sizes = values.sizes.split(',').map((size) => whole('sizes', size, 2))
  for (const seed of values.seeds.split(',').map((text) => whole('seeds', text, 0))) {
    for (const size of sizes) {
      for (const setUp of setUps) yield* operations.map((operation) => ({ setUp, operation, size, seed }))
    }
  }
}

/** Returns how many runs had a violation. */
async function search(library: Library, chosen: readonly Situation[]): Promise<number> {
  const faults = [names('faults', values.faults, FAULTS)]
  if (values.second !== undefined) faults.push(names('second', values.second, FAULTS))
  const within = values.within === undefined ? Infinity : whole('within', values.within, 1)
  const [index = '', count = ''] = values.shard.split('/')
  const shard = { index: whole('shard', index, 1), count: whole('shard', count, Number(index)) }
  const flags = values.build === 'current' ? '' : ` --build ${values.build}`
  const total = { runs: 0, failed: 0 }
  for (const situation of chosen) {
    const counts = new Map<string, number>()
    let runs = 0
    for await (const run of explore(library, situation, { faults, within, shard })) {
      runs++
      if (run.violations.length === 0) continue
      total.failed++
      for (const { rule } of run.violations) counts.set(rule, (counts.get(rule) ?? 0) + 1)
      if (run.violations.some(({ rule }) => counts.get(rule)! <= SHOWN_PER_RULE)) console.log(failureText(run) + flags)
    }
    total.runs += runs
    const { setUp, operation, size, seed } = situation
    const failures = [...counts].map(([rule, count]) => `; ${count} violate "${rule}"`).join('')
    console.log(`${setUp}, ${operation} among ${size}, seed ${seed}: ${runs} runs${failures}`)
  }
  const { user, system } = process.cpuUsage()
  console.log(`${total.failed} of ${total.runs} runs failed, in ${Math.round((user + system) / 1e6)} s of CPU time`)
  return total.failed
}

async function replay(library: Library, chosen: readonly Situation[], plan: readonly Injection[]): Promise<number> {
  if (chosen.length > 1) refuse('--replay needs one set-up, operation, size and seed')
  const { violations, missed } = await play(library, chosen[0]!, plan, { print: console.log })
  if (missed.length > 0) refuse(`The run ended before packet ${missed[0]!.packet}.`)
  return violations.length
}

const chosen = [...situations()].filter(isPossible)
if (chosen.length === 0) refuse('The voters of a lease need stable names. Choose another set-up or operation.')
const library = loadLibrary(values.build)
const failed = await (values.replay === undefined
  ? search(library, chosen)
  : replay(library, chosen, planOf(values.replay)))
process.exitCode = failed > 0 ? 1 : 0

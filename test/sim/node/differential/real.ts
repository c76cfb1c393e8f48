/** Child process of main.ts: runs the programs on Node itself, without loading the simulator, and sends back their outcomes. */
import { findPrograms, outcomeOf, type Outcome, type Program } from './programs.ts'

const TIMEOUT_MS = 15_000

async function run(program: Program): Promise<unknown> {
  let fail = (_error: unknown): void => {}
  const failure = new Promise((_, reject) => (fail = reject))
  const timer = setTimeout(() => fail(new Error(`no result after ${TIMEOUT_MS} ms`)), TIMEOUT_MS)
  process.on('uncaughtException', fail)
  try {
    return await Promise.race([failure, new Promise((resolve) => setImmediate(() => resolve(program())))])
  } finally {
    clearTimeout(timer)
    process.off('uncaughtException', fail)
  }
}

const outcomes: Record<string, Outcome> = {}
for (const [name, program] of await findPrograms(process.argv.slice(2)))
  outcomes[name] = await outcomeOf(() => run(program))
process.send?.(outcomes, () => process.exit())

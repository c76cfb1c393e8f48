/** Runs the option `sql`. */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Engine } from './engine.ts'
import { withoutPasswords } from './passwords.ts'
import { splitScript } from './split-script.ts'
import { errorIn, queryMessage } from './wire.ts'

const IGNORED_COMMAND = /^\\(?:restrict|unrestrict|connect|c|echo|set ON_ERROR_STOP)\b/
const SHOWN_CHARACTERS = 200

/** Stops at the first problem, and returns it. */
export async function runScript(engine: Engine, script: string): Promise<string | undefined> {
  const isDump = script.includes('-- PostgreSQL database dump')

  function run(statement: string): string | undefined {
    if (IGNORED_COMMAND.test(statement)) return undefined
    if (statement.startsWith('\\')) return 'only psql can run this command. Replace it with SQL.'
    const problem = errorIn(engine.execute(queryMessage(statement)))?.message
    // A dump names roles, but does not create them. An owner gets the rights of the database's owner.
    const [, role] = /^role (".*") does not exist$/.exec(problem ?? '') ?? []
    if (!isDump || role === undefined) return problem
    const rights = statement.includes(' OWNER TO ') ? 'CREATEROLE IN ROLE postgres' : ''
    return run(`CREATE ROLE ${role} LOGIN ${rights}`) === undefined ? run(statement) : problem
  }

  for (const { text, offset } of splitScript(script)) {
    // Rows get ascending times, and a long script does not look like an endless loop.
    await sleep(1)
    const problem = run(text)
    if (problem === undefined) continue
    const line = script.slice(0, offset).split('\n').length
    return `failed at line ${line}: ${problem}\n  ${withoutPasswords(text).slice(0, SHOWN_CHARACTERS)}`
  }
  return engine.pglite.isInTransaction() ? 'ends within a transaction. Add COMMIT.' : undefined
}

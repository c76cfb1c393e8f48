/** `postgres()` and its example, with the built rollcall, and beside a real server. */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { COMMAND_LIMIT_MS } from '../package/installation.ts'
import { read } from '../repository.ts'
import { useRecipe } from './backends/recipe.ts'
import { withServer } from './backends/servers.ts'

const PACKAGES = ['@electric-sql/pglite@0.6.4', 'pg@8.23.1']
const CLIENTS = ['postgres@4.4.0', 'drizzle-orm@0.45.4', 'typeorm@1.1.4']
const REPEATED_NUMBER = /invoice \d+ was written by m\d and m\d/

const project = useRecipe('postgres', [...PACKAGES, ...CLIENTS, '@electric-sql/pglite-pgvector@0.2.0'])
const json = async (...args: string[]) => JSON.parse(await project.node(...args))
/** Resolves to the report of a file of `node:test`, also if it fails. */
const checks = (name: string) =>
  project
    .node('--liftoff-only', '--test-reporter=tap', `checks/${name}.mjs`)
    .catch(({ stdout, stderr }) => stdout + stderr)
const containing = (...texts: string[]) => texts.map((text) => expect.stringContaining(text))

it('the page installs the tested versions', () => {
  for (const pinned of PACKAGES) expect(read('sim/docs/backends.md')).toContain(pinned)
})

it('the migration of the page runs', async () => {
  expect(await project.node('migrated.mjs')).toBe("[ { name: 'free' } ]\n")
})

it('a paused holder repeats an invoice number without fencing, in the same way each time', async () => {
  const replay = () => json('search.mjs', 'property.mjs', '{ "replay": "paused-holder.json" }', 'FENCING=off')
  const [first, second] = [await replay(), await replay()].map(({ failure, hash }) => [failure.split('\n')[0], hash])
  expect(first).toEqual([expect.stringMatching(REPEATED_NUMBER), expect.any(String)])
  expect(second).toEqual(first)
})

it('the same scenario passes with fencing', async () => {
  expect(await project.node('check.mjs', 'paused-holder.json')).toContain(
    'finally "no invoice number is used twice": 1 run',
  )
})

it('the search finds the planted bug', async () => {
  expect((await json('search.mjs', 'property.mjs', '{}', 'FENCING=off')).failure).toMatch(REPEATED_NUMBER)
})

it('the example passes a whole search', { timeout: COMMAND_LIMIT_MS }, async () => {
  expect(await project.node('check.mjs')).toMatch(/finally "invoices are written again": \d{3} runs/)
})

it('the backend passes its checks under faults', async () => {
  expect(await checks('faults')).toContain('# fail 0')
})

it('the backend warns of what it hides, and only then', async () => {
  expect(await checks('warnings')).toContain('# fail 0')
})

it("sql and migrate pass their checks, with a real server's dump", async () => {
  const schema = `CREATE ROLE shop; CREATE ROLE reader; CREATE TABLE notes (id serial PRIMARY KEY, body text);
    INSERT INTO notes (body) VALUES ('it''s;\n\\restrict'); ALTER TABLE notes OWNER TO shop; GRANT SELECT ON notes TO reader`
  await withServer('postgres', async (address) => {
    const url = `postgres://postgres@${address}/postgres`
    await project.run('psql', '--command', schema, url)
    return project.run('pg_dump', '--inserts', '--file', 'dump.sql', url)
  })
  expect(await checks('preparation')).toContain('# fail 0')
})

it('a seed replays with a cold cache, a warm one, and in workers', async () => {
  const results: string[] = []
  for (const [cache, workers] of [
    ['cold', '1'],
    ['warm', '1'],
    ['cold', '2'],
  ]) {
    if (cache === 'cold') rmSync(join(project.folder, 'node_modules/.cache'), { recursive: true, force: true })
    results.push(await project.node('--liftoff-only', 'checks/replay.mjs', workers))
  }
  expect([...new Set(results)]).toEqual([expect.stringMatching(/gen_random_uuid.*2025-12-29/)])
})

it('clients see what they see of a real server, except for the stated limits, which warn once', async () => {
  const real = JSON.parse(await withServer('postgres', (address) => project.node('real.mjs', address)))
  const simulated = await json('simulated.mjs', 'postgres', '5432')
  expect(simulated.same).toEqual(real.same)
  const limits = Object.entries(real.limits).map(([name, result]) => [name, result, simulated.limits[name]])
  expect(limits).toEqual([
    ['temporaryTableOfAnother', '42P01', []],
    ['writerAwaitsAnother', 'committed', expect.stringContaining('patienceMs')],
    ['copyIn', '57014', '0A000'],
    ['sleep', [{ slept: 1 }], '0A000'],
    ['secondDatabase', ['42P01'], ['ok']],
    ['lastValue', ['1'], ['2']],
    ['writerWaitsForLock', [], ['0A000']],
  ])
  expect(simulated.warnings.same).toEqual(containing('before its commit'))
  expect(simulated.warnings.limits).toEqual(
    containing(
      'temporary',
      'idle_in_transaction_session_timeout',
      'COPY',
      'pg_sleep',
      'second database',
      'lastval',
      'Take the lock first',
    ),
  )
  expect(simulated.simulatedOnly).toEqual({ tls: [[{ one: 1 }], [{ one: 1 }]] })
})

it.each(['pg', 'drizzle', 'typeorm'])(
  'a correct service on %s passes 30 harsh runs',
  { timeout: COMMAND_LIMIT_MS },
  async (stack) => {
    const { failure, runs, calls } = await json('search.mjs', 'shop-property.mjs', '{ "runs": 30 }', `STACK=${stack}`)
    expect({ failure, runs }).toEqual({ runs: 30 })
    expect(calls.succeeded).toBeGreaterThan(calls.made / 3)
  },
)

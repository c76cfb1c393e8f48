import { expect, it } from 'vitest'
import { postgres } from '../../../../sim/backends/postgres/index.ts'

const entry = new URL(import.meta.url)

it.each([
  [{ sql: 'schema.sql' }, 'sql must be SQL text'],
  [{ sql: Buffer.from('SELECT 1') }, 'sql must be SQL text'],
  [{ patienceMs: '9s' }, 'patienceMs must be'],
  [{ patienceMs: 0 }, 'patienceMs must be'],
  [{ extensions: 'citext' }, 'extensions must be'],
  [{ migrations: {} }, 'migrations'],
  [{ migrate: { entry: 'missing.js' } }, 'migrate.entry must be an existing file'],
  [{ migrate: { entry, backends: { db: { entry } } } }, 'must not have db'],
  [{ migrate: { entry, backends: { redis: Promise.resolve() } } }, 'await it first'],
])('rejects %j', async (options, problem) => {
  await expect(postgres(options as never)).rejects.toMatchObject({
    code: 'SIMULATION_OPTIONS',
    message: expect.stringContaining(problem),
  })
})

/** The examples of objects, with the built rollcall: in the simulator, and as real processes on real servers. */
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { COMMAND_LIMIT_MS } from '../package/installation.ts'
import { read, ROOT } from '../repository.ts'
import { useRecipe } from './backends/recipe.ts'
import { withServer } from './backends/servers.ts'

const PACKAGES = ['pg@8.23.1', 'ioredis@6.2.0', 'yjs@13.6.33']
const EXAMPLES = ['rooms', 'documents']
const BACKENDS = ['@electric-sql/pglite@0.6.4', 'js-redis-server@0.3.0']

// js-redis-server asks for ioredis 5, which the backends' page overrides.
const project = useRecipe('objects', [...PACKAGES, ...BACKENDS, '--legacy-peer-deps'])

it('the page installs the tested versions', () => {
  for (const pinned of PACKAGES) expect(read('src/docs/objects.md')).toContain(pinned)
})

it('the examples pass their scripts', async () => {
  const report = await project.node('--test-reporter=tap', 'scenes.mjs').catch(({ stdout, stderr }) => stdout + stderr)
  expect(report).toContain('# fail 0')
})

it.each([
  ['--appendonly', 'no'],
  ['--maxmemory-policy', 'allkeys-lru'],
])('the documents refuse a Redis with %s %s', async (...flags) => {
  const env = ['NAME=m0', 'HOST=127.0.0.1', 'UDP_PORT=0', 'HTTP_PORT=0']
  const start = (address) =>
    project.run('env', ...env, `REDIS_URL=redis://${address}`, process.execPath, 'document-server.mjs')
  await expect(withServer('redis', start, flags)).rejects.toThrow('This Redis would lose documents')
})

it('Postgres ends a query that waits for a lock, before the pool abandons its connection', async () => {
  const script = `
    const { pool } = await import('./pool.mjs')
    await (await pool.connect()).query('BEGIN; LOCK pg_description')
    await pool.query('SELECT FROM pg_description').catch(({ message }) => console.log(message))
    process.exit()`
  const wait = (address) =>
    project.run(
      'env',
      'HOST=127.0.0.1',
      `DATABASE_URL=postgres://postgres@${address}/postgres`,
      process.execPath,
      '--eval',
      script,
    )
  expect(await withServer('postgres', wait)).toContain('canceling statement due to statement timeout')
})

it.each(EXAMPLES)('%s pass a whole search', { timeout: COMMAND_LIMIT_MS }, async (name) => {
  expect(await project.node('check.mjs', name)).toMatch(/finally "no \w+ is lost or doubled.*": \d{3} runs/)
})

it.each(EXAMPLES)('%s survive faults as five real processes, and a deployment fails no call', async (name) => {
  const program = join(ROOT, 'dist/test/programs/objects/main.js')
  const phases = JSON.parse(await project.run('unshare', '-n', process.execPath, program, name))
  expect(Object.keys(phases)).toEqual(['steady', 'split', 'freeze', 'kill', 'deployment'])
  for (const { writes } of Object.values(phases)) expect(writes).toBeGreaterThan(10)
  expect([phases.steady.failed, phases.deployment.failed]).toEqual([0, 0])
})

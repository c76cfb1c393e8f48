/** Locks, notifications, queues and migrations under faults, with `postgres()` and with a real server. Needs root and nftables. */
import { expect, it } from 'vitest'
import { COMMAND_LIMIT_MS } from '../package/installation.ts'
import { useRecipe } from './backends/recipe.ts'

const project = useRecipe('postgres', [
  '@electric-sql/pglite@0.6.4',
  '@socket.io/postgres-adapter@0.5.0',
  'graphile-worker@0.18.1',
  'node-pg-migrate@9.0.1',
  'pg@8.23.1',
  'pg-boss@12.45.0',
  'pg-listen@1.7.0',
  'socket.io@4.8.4',
])

function wrongVerdicts(printed: string): Record<string, string> {
  const verdicts = Object.entries<string>(JSON.parse(printed))
  expect(verdicts).toHaveLength(40)
  return Object.fromEntries(verdicts.filter(([title, verdict]) => title.includes('BUG') === (verdict === 'pass')))
}

it('a real server fails exactly the scenes with a planted bug', { timeout: COMMAND_LIMIT_MS }, async () => {
  expect(wrongVerdicts(await project.run('unshare', '--net', process.execPath, 'coordination/real.mjs'))).toEqual({})
})

it('so does the backend, except where writers take turns', { timeout: COMMAND_LIMIT_MS }, async () => {
  expect(Object.keys(wrongVerdicts(await project.node('coordination/simulated.mjs')))).toEqual([
    'transactions: SKIP LOCKED, 6 s jobs',
    'transactions: awaits the pool after a write',
    'transactions BUG: lost update after a write',
  ])
})

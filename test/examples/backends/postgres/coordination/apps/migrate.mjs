import { fileURLToPath } from 'node:url'
import { runner } from 'node-pg-migrate'
import { connectionString, ignore, MODE } from './common.mjs'

const options = {
  databaseUrl: connectionString,
  dir: fileURLToPath(new URL('../migrations', import.meta.url)),
  direction: 'up',
  migrationsTable: 'pgmigrations',
  log: ignore,
  singleTransaction: true,
  noLock: MODE === 'nolock',
  advisoryLockMode: MODE === 'wait' ? 'wait' : 'fail',
}

let state = 'migrating'
export const status = () => state

export function start() {
  runner(options).then(
    () => (state = 'ready'),
    (error) => (MODE === 'retry' ? setTimeout(start, 500) : (state = error.message)),
  )
}

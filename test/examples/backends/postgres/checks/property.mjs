// Fails with the random and dated rows that were prepared.
import { program } from './rig.mjs'
import { postgres } from 'rollcall/sim/backends'

const sql = 'CREATE TABLE seeds AS SELECT gen_random_uuid(), random(), now()'
const migrate = { entry: 'migrate.mjs', env: { DATABASE_URL: 'postgres://postgres@db/postgres' } }

export default {
  members: 2,
  runs: 2,
  shrinkRuns: 0,
  reportDirectory: '.',
  program,
  backends: { db: await postgres({ sql, migrate, extensions: ['uuid-ossp'] }) },
  finally: {
    async rows(sim) {
      const { rows } = await sim.call('db', ({ db }) => db.query('SELECT * FROM seeds, plans'))
      throw new Error(JSON.stringify(rows))
    },
  },
}

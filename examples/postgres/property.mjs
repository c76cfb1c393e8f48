// The options of `checkProperty`, and a module for `rollcall-sim swarm --service`.
import 'rollcall/sim/node'
import assert from 'node:assert/strict'

const env = {
  ROLLCALL_SEEDS: 'm0,m1,m2',
  DATABASE_URL: 'postgres://postgres@db/postgres',
  FENCING: process.env.FENCING,
}

export default {
  program: (NAME) => ({ entry: new URL('./service.mjs', import.meta.url), env: { ...env, NAME } }),
  backends: { db: { entry: new URL('./database.mjs', import.meta.url) } },
  finally: {
    'no invoice number is used twice': async (sim) => {
      const { rows } = await sim.call('db', ({ db }) =>
        db.query('SELECT number, array_agg(host) AS hosts FROM invoices GROUP BY number ORDER BY number'),
      )
      assert.ok(rows.length > 0, 'no invoice was written')
      for (const { number, hosts } of rows) {
        assert.ok(hosts.length === 1, `invoice ${number} was written by ${hosts.join(' and ')}`)
      }
    },
  },
}

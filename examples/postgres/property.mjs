// The options of `checkProperty`, and a module for `rollcall-sim swarm --service`.
import 'rollcall/sim/node'
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { postgres } from 'rollcall/sim/backends'

const env = {
  ROLLCALL_SEEDS: 'm0,m1,m2',
  DATABASE_URL: 'postgres://postgres@db/postgres',
  FENCING: process.env.FENCING,
}

const sql = readFileSync(new URL('./schema.sql', import.meta.url), 'utf8')
const query = async (sim, text) => (await sim.call('db', ({ db }) => db.query(text))).rows

export default {
  members: 3,
  faults: ['harsh', 'silent-failover'],
  program: (NAME) => ({ entry: new URL('./service.mjs', import.meta.url), env: { ...env, NAME } }),
  backends: { db: await postgres({ sql }) },
  finally: {
    'invoices are written again': async (sim) => {
      const count = async () => (await query(sim, 'SELECT count(*) FROM invoices'))[0].count
      const before = await count()
      for (let seconds = 0; (await count()) === before; seconds++) {
        assert.ok(seconds < 60, 'no invoice was written in a minute')
        await sim.run(1000)
      }
    },
    'no invoice number is used twice': async (sim) => {
      const rows = await query(sim, 'SELECT number, array_agg(host) AS hosts FROM invoices GROUP BY 1 ORDER BY 1')
      for (const { number, hosts } of rows) {
        assert.ok(hosts.length === 1, `invoice ${number} was written by ${hosts.join(' and ')}`)
      }
    },
  },
}

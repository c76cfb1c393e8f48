import 'rollcall/sim/node'
import { Simulation } from 'rollcall/sim'
import { postgres } from 'rollcall/sim/backends'

const env = { DATABASE_URL: 'postgres://postgres@db/postgres' } // for your service too; any password works
const migrate = { entry: 'migrate.mjs', env }
// With a tool: { entry: 'node_modules/knex/bin/cli.js', argv: ['migrate:latest'], env }
const backends = { db: await postgres({ migrate }) }

const sim = new Simulation({ seed: 1, members: 3, backends })
await sim.run(1000)
const { rows } = await sim.call('db', ({ db }) => db.query('SELECT name FROM plans')) // sees committed rows
console.log(rows)

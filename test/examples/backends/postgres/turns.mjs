// Usage: node turns.mjs SCENE [PATIENCE_MS]. Prints what happens to others while m0 has an uncommitted invoice.
import 'rollcall/sim/node'
import { Simulation } from 'rollcall/sim'

const [scene, PATIENCE_MS] = process.argv.slice(2)
const backends = { db: { entry: 'database.mjs', env: { PATIENCE_MS } } }
const sim = new Simulation({ seed: 1, members: 2, program: () => ({ entry: 'client.mjs' }), backends })
await sim.run(2000)
const writer = await sim.call('m0', ({ connect }) => connect())
await sim.call('m0', () => writer.query("BEGIN; INSERT INTO invoices VALUES (1, 'm0')"))

const endAfter = (ms, statement) => sim.call('m0', () => void setTimeout(() => writer.query(statement), ms))
const read = () => sim.call('m1', async ({ connect }) => (await (await connect()).query('TABLE invoices')).rows)

const scenes = {
  async conditions() {
    await endAfter(500, 'ROLLBACK')
    const results = await sim.call('db', ({ db }) =>
      Promise.all([
        db.query('TABLE invoices'),
        db.query('TABLE missing').catch(({ code }) => ({ rows: code })),
        db.sql`TABLE invoices`,
        db.exec('TABLE invoices'),
        db.transaction((transaction) => transaction.query('TABLE invoices')),
      ]),
    )
    return results.flat().map(({ rows }) => rows)
  },
  async powerLoss() {
    await sim.run(100)
    sim.vanish('m0')
    await sim.run(600_000)
    return { rows: await read(), log: sim.process('db').stderr }
  },
  async slowCommit() {
    await endAfter(8000, 'COMMIT')
    return read()
  },
  async connectionOptions() {
    const warnings = []
    process.on('warning', ({ message }) => warnings.push(message))
    const options = { idle_in_transaction_session_timeout: 1000, options: '-c default_transaction_read_only=on' }
    await sim.call('m1', ({ connect }) => connect(options))
    return warnings
  },
}
console.log(JSON.stringify(await scenes[scene]()))

// What must hold for shop.mjs on the stack that STACK names.
import assert from 'node:assert/strict'
import { postgres } from 'rollcall/sim/backends'

// Each connection of a pool may have broken unnoticed, and fails one request.
const POOL_SIZE = 10

const answers = (calls, kind) => calls.filter((call) => call.with === kind).flatMap(({ answer }) => answer ?? [])

async function order({ request }) {
  for (let failures = 0; ; failures++) {
    try {
      return await request('order')
    } catch (error) {
      if (failures === POOL_SIZE) throw error
    }
  }
}

export default {
  members: 3,
  faults: 'harsh',
  program: (NAME) => ({ entry: 'shop.mjs', env: { NAME, STACK: process.env.STACK } }),
  backends: { db: await postgres() },
  calls: ['order', 'page'],
  call: ({ request }, kind) => request(kind),
  finally: {
    'each query gets its own row': (_sim, calls) => {
      for (const { got, wanted } of answers(calls, 'page')) assert.equal(got, wanted)
    },
    'every host can order again': async (sim) => {
      await sim.run(130_000) // TCP's longest wait before a retransmission
      for (const host of sim.running.filter((name) => name !== 'db')) await sim.call(host, order)
    },
    'each order is whole, and no accepted one is lost': async (sim, calls) => {
      const { rows } = await sim.call('db', ({ db }) =>
        db.query('SELECT orders.id, lines.id AS line FROM orders FULL JOIN lines USING (id)'),
      )
      for (const { id, line } of rows) assert.equal(line, id)
      const stored = new Set(rows.map(({ id }) => id))
      for (const id of answers(calls, 'order')) assert.ok(stored.has(id), `order ${id} is lost`)
    },
  },
}

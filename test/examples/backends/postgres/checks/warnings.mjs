// Each warning comes once in a process, so the quiet cases come first.
import { program, start, warningsOf } from './rig.mjs'
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkProperty } from 'rollcall/sim'
import { postgres } from 'rollcall/sim/backends'

const sql = 'CREATE TABLE counter AS SELECT 0 AS n; ALTER SYSTEM SET max_connections = 32'
const db = await postgres({ sql })
const INCREMENT = 'UPDATE counter SET n = n + 1 RETURNING n'

await test('a long queue of short transactions gives no warning, nor does a long one that stalls nobody', async (t) => {
  const { sim, query } = await start(t, db)
  const warnings = await warningsOf(async () => {
    await sim.call('m0', async ({ open }) => {
      const clients = await Promise.all(Array.from({ length: 30 }, () => open()))
      await Promise.all(
        clients.map(async (client) => {
          for (const text of ['BEGIN', INCREMENT, INCREMENT, 'COMMIT']) await client.query(text)
        }),
      )
    })
    await query('m0', `BEGIN; ${INCREMENT}`)
    await sim.run(7300)
    await query('m0', 'COMMIT')
    await query('m0', 'BEGIN; TABLE counter')
    assert.deepEqual(await query('m1', INCREMENT), [62])
    await sim.run(7300)
  })
  assert.equal(warnings, '')
})

/** Two connections each run a transaction that only sends its statements. */
async function increment({ open }) {
  const clients = [await open(), await open()]
  await Promise.all(
    clients.map(async (client) => {
      for (const text of ['BEGIN', INCREMENT, INCREMENT, INCREMENT, 'COMMIT']) await client.query(text)
      await client.end()
    }),
  )
}

await test('a wait that slow links explain gives no warning', async (t) => {
  const { sim } = await start(t, db, 1, { latencyMs: [37, 74] })
  assert.equal(await warningsOf(() => sim.call('m0', increment)), '')
})

await test('a wait after a fault gives no warning', async (t) => {
  const faults = [(sim) => sim.pause('m0', 730), (sim) => sim.link('m0', 'db', { spikes: { chance: 1, ms: 730 } })]
  for (const fault of faults) {
    const { sim, query, queryAfter } = await start(t, db)
    await query('m0', `BEGIN; ${INCREMENT}`)
    await queryAfter(7, 'm0', 'COMMIT')
    fault(sim)
    const sinceMs = sim.now
    assert.equal(await warningsOf(() => query('m1', INCREMENT)), '')
    assert.ok(sim.now - sinceMs > 50)
  }
})

await test("a search's result names the limit instead, if a run has met it", async () => {
  const resultWith = async (call) => {
    const options = { members: 2, runs: 1, faults: ['partition'], program, backends: { db }, finally: { call } }
    return String(await checkProperty(options))
  }
  const slowly = async ({ open }) => {
    const [writer, reader] = [await open(), await open()]
    await writer.query(`BEGIN; ${INCREMENT}`)
    setTimeout(() => writer.query('COMMIT'), 57)
    await reader.query('TABLE counter')
  }
  const limit = /^Not tried on db: .*writers take turns/m
  const warnings = await warningsOf(async () => {
    assert.match(await resultWith((sim) => sim.call('m0', slowly)), limit)
    assert.doesNotMatch(await resultWith((sim) => sim.call('m0', increment)), limit)
  })
  assert.doesNotMatch(warnings, /Postgres/)
})

await test('a query that waits for a commit warns of what that hides', async (t) => {
  const { sim, query, queryAfter } = await start(t, db)
  // It delays nobody.
  sim.leapWallClock('m1', 1370)
  await query('m0', `BEGIN; ${INCREMENT}`)
  await queryAfter(57, 'm0', 'COMMIT')
  const warnings = await warningsOf(async () => assert.deepEqual(await query('m1', 'TABLE counter'), [1]))
  assert.match(warnings, /^.*before its commit.*NOWAIT, SKIP LOCKED or a try-lock.*$/)
})

await test("the rollback of a lost host's transaction warns, unless its own connection has the timeout", async (t) => {
  const warningsIfSetBy = async (host) => {
    const { sim, connect, query } = await start(t, db)
    await connect(host, { idle_in_transaction_session_timeout: 61_000 })
    await query('m0', `BEGIN; ${INCREMENT}`)
    sim.vanish('m0')
    return warningsOf(async () => assert.deepEqual(await query('m1', INCREMENT), [1]))
  }
  assert.equal(await warningsIfSetBy('m0'), '')
  assert.match(await warningsIfSetBy('m1'), /two hours.*Set idle_in_transaction_session_timeout/)
})

await test('the first connection beyond max_connections is refused, as by a server', async (t) => {
  const { sim, connect, query } = await start(t, db)
  const quiet = await warningsOf(async () => {
    for (let count = 0; count < 40; count++) await sim.call('m0', async ({ open }) => (await open()).end())
    for (let count = 2; count < 32; count++) await connect('m0')
  })
  assert.equal(quiet, '')
  await assert.rejects(connect('m1'), { code: '53300', message: /too many clients.*ALTER SYSTEM/ })
  assert.deepEqual(await query('m0', INCREMENT), [1])
})

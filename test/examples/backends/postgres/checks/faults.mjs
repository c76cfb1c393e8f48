import { start, warningsOf } from './rig.mjs'
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { postgres } from 'rollcall/sim/backends'

const sql = 'CREATE TABLE orders (id integer, body text); CREATE UNLOGGED TABLE notes AS SELECT 7 AS n'
const db = await postgres({ sql })
const IDS = 'SELECT DISTINCT id FROM orders ORDER BY id'
const failureOf = (sim) => sim.runUntil(() => false, { withinMs: 1 }).catch(({ message }) => message)

await test('commits survive every kind of stop, across segments and checkpoints', async (t) => {
  const { sim, query, reconnect } = await start(t, db)
  assert.deepEqual(await query('m0', 'TABLE notes'), [7])
  const committed = []
  for (const [id, stop] of ['crash', 'vanish', 'leave', 'vanish'].entries()) {
    await query('m0', `INSERT INTO orders SELECT ${id}, repeat('x', 1000) FROM generate_series(1, 1300)`)
    committed.push(id)
    if (id % 2 === 0) await query('m0', 'CHECKPOINT')
    await query('m1', 'BEGIN; INSERT INTO orders VALUES (-1)')
    sim[stop]('db')
    await sim.run(310)
    sim.restart('db')
    await reconnect()
    assert.deepEqual(await query('m0', IDS), committed)
  }
  assert.deepEqual(await query('m0', 'TABLE notes'), [])
})

await test('a power loss at any moment of a commit keeps what was acknowledged', async (t) => {
  const { sim, query, reconnect } = await start(t, db)
  const acknowledged = []
  let [momentsLeft, id] = [0, 0]
  sim.on('moment', (host) => {
    if (host === 'db' && --momentsLeft === 0) sim.vanish('db')
  })
  for (let moments = 1; moments <= 9; moments++) {
    momentsLeft = moments
    while (sim.running.includes('db')) {
      assert.ok(++id < 100)
      const insert = `INSERT INTO orders VALUES (${id}) RETURNING id`
      await sim.call('m0', (client) => void client.query(insert).then((ids) => acknowledged.push(...ids), String))
      await sim.run(130)
    }
    sim.restart('db')
    await reconnect()
  }
  const stored = await query('m0', IDS)
  assert.ok(acknowledged.length > 0)
  assert.deepEqual(
    acknowledged.filter((each) => !stored.includes(each)),
    [],
  )
})

await test('a commit waits for a full disk, and a failure says so', async (t) => {
  const { sim, query } = await start(t, db)
  const endMs = sim.now + 3100
  sim.fillDisk('db', 3100)
  await query('m0', "INSERT INTO orders SELECT 1, repeat('x', 1000) FROM generate_series(1, 30)")
  assert.ok(sim.now >= endMs)
  assert.match(await failureOf(sim), /stalled all queries while its disk was full/)
})

await test("the test's own queries see no uncommitted rows, and notify", async (t) => {
  const { sim, query, queryAfter } = await start(t, db)
  await query('m1', 'LISTEN news')
  await query('m0', 'BEGIN; INSERT INTO orders VALUES (1)')
  await queryAfter(570, 'm0', 'ROLLBACK')
  const results = await sim.call('db', ({ db: own }) =>
    Promise.all([
      own.query(IDS),
      own.query('TABLE missing').catch(({ code }) => ({ rows: code })),
      own.sql`TABLE orders`,
      own.exec("NOTIFY news, 'hi'"),
      own.transaction((transaction) => transaction.query(IDS)),
    ]),
  )
  assert.deepEqual(
    results.flat().map(({ rows }) => rows),
    [[], '42P01', [], [], []],
  )
  const exec = (text) => sim.call('db', (backend) => backend.db.exec(text))
  await assert.rejects(exec('BEGIN; INSERT INTO orders VALUES (1)'), /Use db.transaction/)
  await query('m1', 'SELECT pg_advisory_lock(1)')
  await assert.rejects(exec('SELECT pg_advisory_lock(1)'), /waits for an advisory lock/)
  assert.deepEqual([await query('m1', IDS), sim.service('m1').notifications], [[], ['hi']])
})

await test('a writer that loses power stalls nobody, and a failure names its rollback', async (t) => {
  const { sim, query } = await start(t, db)
  await query('m0', 'BEGIN; INSERT INTO orders VALUES (1)')
  sim.vanish('m0')
  assert.deepEqual(await query('m1', IDS), [])
  assert.match(await failureOf(sim), /db rolled back a transaction of m0 .*patienceMs.*real server/)
})

await test('patienceMs lets a slow writer commit', async (t) => {
  const { query, queryAfter } = await start(t, await postgres({ sql, patienceMs: 41_000 }))
  await query('m0', 'BEGIN; INSERT INTO orders VALUES (1)')
  await queryAfter(40_700, 'm0', 'COMMIT')
  assert.deepEqual(await query('m1', IDS), [1])
})

await test("the server's keep-alives and a failover free a lock", async (t) => {
  const settings = ['idle = 7', 'interval = 3', 'count = 2'].map((each) => `ALTER SYSTEM SET tcp_keepalives_${each};`)
  const { sim, connect, query } = await start(t, await postgres({ sql: settings.join('') }))
  await query('m0', 'SELECT pg_advisory_lock(1)')
  await sim.run(310)
  sim.vanish('m0')
  const startMs = sim.now
  await query('m1', 'SELECT pg_advisory_lock(1)')
  assert.equal(Math.round((sim.now - startMs) / 1000), 13)
  sim.failover('db', 170, { silent: true })
  await sim.run(230)
  await connect('m1')
  assert.deepEqual(await query('m1', 'SELECT pg_try_advisory_lock(1)'), [true])
})

await test('a failure shows the queries and their hosts, without passwords', async (t) => {
  const { sim, connect, query } = await start(t, db)
  await query('m0', "CREATE ROLE app LOGIN PASSWORD 'hunter2'")
  await connect('m1', { user: 'app', password: 'hunter2', database: 'postgres' })
  await query('m1', 'SELECT pg_try_advisory_lock($1)', [7])
  await assert.rejects(query('m1', 'SELEKT $1', [8]))
  sim.partition(['m0'])
  const failure = await failureOf(sim)
  assert.match(failure, /m0.*CREATE ROLE app/)
  assert.match(failure, /m1.*pg_try_advisory_lock\(\$1\) \[\$1 = 7\].*SELECT 1 \(t\)/)
  assert.match(failure, /m1.*SELEKT.*ERROR 42601/)
  assert.doesNotMatch(failure, /hunter2|real server|builtin_/)
})

await test('an unknown role is refused once it would bypass row security', async (t) => {
  const { connect, query } = await start(t, db)
  const login = { user: 'shop', database: 'postgres' }
  await connect('m1', login)
  await query('m0', 'CREATE POLICY nobody ON orders USING (false)')
  await assert.rejects(connect('m1', login), { code: '28000', message: /role "shop" does not exist.*CREATE ROLE/ })
  await query('m0', 'CREATE ROLE shop LOGIN')
  await connect('m1', login)
})

await test('each smaller difference gives a warning', async (t) => {
  const { connect, query } = await start(t, db)
  assert.match(await warningsOf(() => connect('m0', { user: 'shop' })), /second database/)
  await assert.rejects(connect('m1', { replication: 'database' }), /cannot run replication/)
  for (const [text, warning] of [
    ['SELECT pid FROM pg_stat_activity', /pg_stat_activity/],
    ['SET synchronous_commit = off', /synchronous_commit/],
    ['SET transaction_timeout = 100', /transaction_timeout/],
    ["SELECT FROM information_schema.tables WHERE table_catalog = 'shop'", /is called postgres/],
    ['DECLARE kept CURSOR WITH HOLD FOR SELECT 1', /WITH HOLD/],
    ['ALTER SYSTEM SET lock_timeout = 100', /ALTER SYSTEM/],
  ])
    assert.match(await warningsOf(() => query('m0', text)), warning)
})

await test('a transaction that cannot be repeated fails, and commits nothing twice', async (t) => {
  const { sim, query, reconnect } = await start(t, db)
  await query('m0', "CREATE FUNCTION run(text) RETURNS void LANGUAGE plpgsql AS 'BEGIN EXECUTE $1; END'")
  for (const read of [
    '1 / n FROM notes',
    "pg_notify('a', '') FROM notes WHERE n > 0",
    "run('SET a.b = ' || n) FROM notes",
  ]) {
    await query('m1', 'UPDATE notes SET n = 7')
    await query('m0', `BEGIN; SELECT ${read}`)
    await query('m1', 'UPDATE notes SET n = 0')
    await assert.rejects(query('m0', 'COMMIT'), /Send its parts separately/)
    await reconnect()
  }
  await query('m1', 'SELECT pg_advisory_lock(1)')
  await assert.rejects(query('m0', 'INSERT INTO orders VALUES (1); COMMIT; SELECT pg_advisory_lock(1)'), /lock first/)
  assert.deepEqual(await query('m1', 'SELECT id FROM orders'), [1])
  assert.match(await failureOf(sim), /could not repeat it/)
})

await test('a crash of PGlite ends the run', async (t) => {
  const { query } = await start(t, db)
  await query('m0', 'CREATE FUNCTION endless() RETURNS int LANGUAGE plpgsql AS $$ BEGIN RETURN endless(); END $$')
  await assert.rejects(query('m0', 'SELECT endless()'), /PGlite crashed|stack depth/)
})

import { start, warningsOf } from './rig.mjs'
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { test } from 'node:test'
import { postgres } from 'rollcall/sim/backends'

function migration(code, backends) {
  const entry = new URL('./migration.mjs', import.meta.url)
  writeFileSync(entry, `import { connect, query } from './client.mjs'\n${code}`)
  return { entry, backends }
}

await test('a dump loads with its owner and grants, and its settings stay behind', async (t) => {
  const { connect, query } = await start(t, await postgres({ sql: readFileSync('dump.sql', 'utf8') }))
  await connect('m0', { user: 'shop', database: 'postgres' })
  await query('m0', "CREATE TABLE more (); INSERT INTO notes (body) VALUES ('new')")
  await connect('m1', { user: 'reader', database: 'postgres' })
  assert.deepEqual(await query('m1', 'TABLE notes'), [1, "it's;\n\\restrict", 2, 'new'])
  await assert.rejects(query('m1', 'DELETE FROM notes'), { code: '42501' })
})

await test('rows are older than any clock, and keys differ between the stages', async (t) => {
  const insert = 'INSERT INTO jobs VALUES (gen_random_uuid(), now())'
  const sql = `CREATE TABLE jobs (id uuid PRIMARY KEY, due timestamptz); CREATE INDEX CONCURRENTLY ON jobs (due); ${insert}`
  const migrate = migration(`await connect(); await query('${insert}'); process.exit()`)
  const { query } = await start(t, await postgres({ sql, migrate }))
  await query('m0', insert)
  assert.deepEqual(await query('m0', "SELECT due < now() - interval '48h' FROM jobs"), [true, true, false])
})

await test('databases with extensions can be prepared at the same time', async (t) => {
  const queries = { pgcrypto: "SELECT length(digest('a', 'sha1'))", vector: "SELECT '[1]'::vector <-> '[21]'" }
  const prepare = async ([name, text]) => [
    await postgres({ sql: `CREATE EXTENSION ${name}`, extensions: [name] }),
    text,
  ]
  for (const [db, text] of await Promise.all(Object.entries(queries).map(prepare)))
    assert.deepEqual(await (await start(t, db)).query('m0', text), [20])
})

await test('bundled extensions need no option, give no warning, and work after a crash', async (t) => {
  const sql = 'CREATE EXTENSION earthdistance CASCADE; CREATE EXTENSION moddatetime; CREATE EXTENSION citext'
  // As TypeORM does, it ignores an error.
  const migrate = migration(`await connect()
    for (const name of await query("SELECT name FROM pg_available_extensions WHERE name IN ('pgcrypto', 'uuid-ossp')"))
      await query(\`CREATE EXTENSION IF NOT EXISTS "\${name}"\`).catch(() => {})
    process.exit()`)
  const text = `SELECT 'A'::citext = 'a', cube_dim(ll_to_earth(0, 0)), length(digest('a', 'sha1')),
    length(uuid_generate_v4()::text) AS uuid, 'a=>1'::hstore -> 'a' AS value`
  const warnings = await warningsOf(async () => {
    const { sim, query, reconnect } = await start(t, await postgres({ sql, migrate }))
    await query('m0', 'CREATE EXTENSION hstore')
    sim.restart('db')
    await reconnect()
    assert.deepEqual(await query('m0', text), [true, 3, 20, 36, '1'])
  })
  assert.equal(warnings, '')
})

await test('a problem in sql has its line and a remedy', async () => {
  for (const [sql, message] of [
    ['SELECT 1;\n-- comment\nCREATE EXTENSION vector', /line 3: .*extensions: \['vector'\]/],
    ['CREATE EXTENSION postgis', /"postgis" is not available. PGlite does not bundle it/],
    ['CREATE TABLE t (n int);\nCOPY t FROM stdin;\n1\n\\.', /line 2: .*pg_dump --inserts/],
    ['GRANT ALL ON SCHEMA public TO nobody', /role "nobody" does not exist/],
    ['\\i other.sql', /only psql/],
    ['BEGIN; CREATE TABLE t ()', /Add COMMIT/],
  ])
    await assert.rejects(postgres({ sql }), { code: 'SIMULATION_START', message })
  await assert.rejects(postgres({ extensions: ['citxt'] }), /option extensions takes these: .*citext.*uuid-ossp/)
})

await test('a service migrates within its minute, with its own backends, and is never stale', async (t) => {
  const entry = new URL('./plans.mjs', import.meta.url)
  const migrate = migration(
    `await new Promise((resolve) => setTimeout(resolve, 53_000))
    await connect()
    await query('CREATE TABLE plans AS SELECT $1::text', [await (await fetch('http://plans')).text()])`,
    { plans: { entry } },
  )
  for (const plan of ['free', 'premium']) {
    writeFileSync(
      entry,
      `(await import('node:http')).createServer((_, response) => response.end('${plan}')).listen(80)`,
    )
    const check = async () => {
      const { query } = await start(t, await postgres({ migrate }))
      assert.deepEqual(await query('m0', 'TABLE plans'), [plan])
    }
    assert.equal(await warningsOf(check), '')
  }
})

await test('a failed migration shows its output', async () => {
  for (const [code, message] of [
    ["console.log('step 1'); console.error('no luck'); process.exit(3)", /code 3[^]*step 1[^]*no luck/],
    ["console.log('step 1'); await connect(); await query('TABLE missing')", /"missing" does not exist[^]*step 1/],
    ['new MessageChannel()', /MessageChannel[^]*in the option sql/],
    ["import './missing.mjs'", /migration.mjs of postgres\(\) failed.*missing.mjs/],
  ])
    await assert.rejects(postgres({ migrate: migration(code) }), { code: 'SIMULATION_START', message })
})

await test('a migration that may not have finished gives a warning', async () => {
  for (const [code, warning] of [
    ["await connect({ host: 'localhost' }).catch(console.error)", /never connected[^]*ECONNREFUSED/],
    ["await connect(); await query('BEGIN; CREATE TABLE t ()')", /did not commit/],
    ["await connect(); setInterval(() => query('CREATE TABLE t' + Date.now() + ' ()'), 4300)", /still changing/],
    ["await connect(); await query('SELECT pg_sleep(1)').catch(() => {})", /cannot run pg_sleep/],
    ["await connect(); await query('CREATE DATABASE other')", /used a second database/],
  ]) {
    const text = await warningsOf(() => postgres({ migrate: migration(code) }))
    assert.match(text, warning)
    assert.match(text, /^The migration [^]*in the option sql\.$/)
  }
})

await test('a migration that the backend has rolled back gets one warning, which says so', async () => {
  // It goes on, so its last change is committed.
  const migrate = migration(`import { open } from './client.mjs'
    await connect()
    await query('BEGIN; CREATE TABLE carts ()')
    await (await open()).query('CREATE TABLE orders ()')
    process.exit()`)
  const text = await warningsOf(() => postgres({ migrate }))
  assert.match(text, /^The migration .* the backend itself rolled back a transaction[^]*in the option sql\.$/)
  assert.doesNotMatch(text, /idle_in_transaction_session_timeout|50 ms/)
})

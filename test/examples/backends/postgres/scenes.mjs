// What clients observe of Postgres.
import { once } from 'node:events'
import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import postgres from 'postgres'
import * as sessions from './sessions.mjs'

const url = `postgres://postgres@${process.env.ADDRESS}/postgres`
const ignore = () => {}
const pool = new pg.Pool({ connectionString: url })
const rowsOrCode = (client, ...query) =>
  client.query(...query).then(
    ({ rows }) => rows,
    ({ code }) => code,
  )

async function connect(options) {
  const client = new pg.Client({ connectionString: url, ...options }).on('error', ignore)
  await client.connect()
  return client
}

// pg's protocol layer, without the client that would object to replies for which it has no query.
async function connectRaw() {
  const { connection } = await connect()
  for (const event of ['parseComplete', 'dataRow', 'commandComplete', 'errorMessage'])
    connection.removeAllListeners(event)
  return connection
}

export const same = {
  async 'a client that ends while it connects gets no error'() {
    const errors = []
    const client = new pg.Client({ connectionString: url }).on('error', ({ message }) => errors.push(message))
    client.connect().catch(({ message }) => errors.push(message))
    await client.end()
    await sleep(100)
    return errors
  },
  async 'queries that wait behind a transaction get their own rows'() {
    const client = await connect()
    await client.query('BEGIN; SELECT pg_current_xact_id()')
    const answers = Promise.all([1, 2, 3, 4, 5].map((id) => rowsOrCode(pool, 'SELECT $1::int AS id', [id])))
    await sleep(100)
    await client.query('COMMIT')
    return answers
  },
  async 'a client connects during a transaction, and never sees what is rolled back'() {
    const client = await connect()
    await client.query('CREATE TABLE drafts (id integer PRIMARY KEY)')
    await client.query('BEGIN; INSERT INTO drafts VALUES (1)')
    const seen = rowsOrCode(await connect(), 'TABLE drafts')
    await sleep(100)
    await client.query('ROLLBACK')
    return seen
  },
  async 'errors stay in their connection'() {
    const divide = (by) => rowsOrCode(pool, 'SELECT 12 / $1::int AS quotient', [by])
    return Promise.all(Array.from({ length: 30 }, (_, index) => divide(index % 3)))
  },
  async 'a savepoint recovers a failed transaction'() {
    const client = await connect()
    await client.query('BEGIN; SAVEPOINT before')
    const results = [await rowsOrCode(client, 'SELEKT $1', [1]), await rowsOrCode(client, 'SELECT $1::int', [2])]
    const other = rowsOrCode(pool, 'SELECT 3')
    await client.query('ROLLBACK TO before')
    results.push(await rowsOrCode(client, 'SELECT $1::int', [4]))
    await client.query('COMMIT')
    return [results, await other]
  },
  async 'named statements are kept apart, even with the longest names'() {
    const clients = [await connect(), await connect()]
    const results = []
    for (const suffix of [1, 2, 1]) {
      for (const [index, client] of clients.entries())
        results.push(await rowsOrCode(client, { name: 'n'.repeat(62) + suffix, text: `SELECT ${index}${suffix}` }))
    }
    return results
  },
  async 'statements end with their connection'() {
    const client = await connect()
    await client.query({ name: 'leftover', text: 'SELECT 1' })
    await client.end()
    return rowsOrCode(pool, "SELECT name FROM pg_prepared_statements WHERE name LIKE '%leftover'")
  },
  async 'the unnamed statement outlasts a Sync'() {
    const connection = await connectRaw()
    connection.parse({ text: "SELECT 'mine'" })
    connection.sync()
    await once(connection, 'readyForQuery')
    await pool.query('SELECT $1::text', ['theirs'])
    connection.bind()
    connection.execute()
    connection.sync()
    return (await once(connection, 'dataRow'))[0].fields
  },
  async 'a closed connection is rolled back'() {
    const client = await connect()
    await client.query('BEGIN; INSERT INTO drafts VALUES (2)')
    await client.end()
    return rowsOrCode(pool, 'TABLE drafts')
  },
  async 'a connection that breaks before its Sync is rolled back'() {
    const results = []
    for (const [value, reply] of [
      ['3', 'commandComplete'],
      ['NULL', 'errorMessage'],
    ]) {
      const connection = await connectRaw()
      connection.parse({ text: `INSERT INTO drafts VALUES (${value})` })
      connection.bind()
      connection.execute()
      connection.flush()
      await once(connection, reply)
      connection.stream.destroy()
      results.push(await rowsOrCode(pool, 'TABLE drafts'))
    }
    return results
  },
  async 'a transaction may idle while nobody waits'() {
    const client = await connect()
    await client.query('BEGIN; DELETE FROM drafts')
    await sleep(6000)
    await client.query('SELECT 1')
    const other = rowsOrCode(pool, 'SELECT 2')
    await sleep(100)
    return [await rowsOrCode(client, 'COMMIT'), await other]
  },
  async 'large values and results arrive whole'() {
    const text = 'é'.repeat(300_000)
    const { rows } = await pool.query('SELECT $1::text AS text FROM generate_series(1, 4)', [text])
    return rows.map((row) => row.text === text)
  },
  async 'postgres.js pipelines, and reads cursors and COPY'() {
    const sql = postgres(url, { max: 3 })
    const divide = (by) => sql`SELECT 12 / ${by}::int AS quotient`.catch(({ code }) => code)
    const quotients = Promise.all(Array.from({ length: 30 }, (_, index) => divide(index % 4)))
    const batches = []
    for await (const rows of sql`SELECT generate_series(1, 5)`.cursor(2)) batches.push([...rows])
    const copy = await sql`COPY (SELECT 1, 'a') TO STDOUT`.readable()
    return [await quotients, batches, (await copy.toArray()).join('')]
  },
  async 'ordinary statements that resemble the limits'() {
    const client = await connect({ application_name: 'shop' })
    await client.query(
      "SET TIME ZONE 'UTC'; BEGIN; SET LOCAL app.tenant = 1; SELECT set_config('app.a', 'b', true); COMMIT",
    )
    return rowsOrCode(client, "SELECT '; LISTEN pg_sleep(1)' AS listen -- pg_advisory_lock(1)")
  },
  ...sessions.same,
}

export const limits = {
  async temporaryTableOfAnother() {
    await (await connect()).query('CREATE TEMP TABLE notes ()')
    return rowsOrCode(pool, 'TABLE notes')
  },
  async writerAwaitsAnother() {
    const client = await connect()
    const closed = once(client, 'error')
    await client.query('BEGIN; INSERT INTO drafts VALUES (4)')
    await pool.query('SELECT 1')
    return client.query('COMMIT').then(
      () => 'committed',
      async (error) => (error.code ? error : (await closed)[0]).message,
    )
  },
  // pg cancels the copy, since it has no data.
  copyIn: async () => rowsOrCode(await connect(), 'COPY drafts FROM STDIN'),
  sleep: async () => rowsOrCode(await connect(), 'SELECT 1 AS slept FROM pg_sleep(2)'),
  ...sessions.limits,
}

export const simulatedOnly = {
  async tls() {
    const sql = postgres(url, { ssl: 'require' })
    return [await rowsOrCode(await connect({ ssl: true }), 'SELECT 1 AS one'), await sql`SELECT 1 AS one`]
  },
}

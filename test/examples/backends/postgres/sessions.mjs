// Scenes of what belongs to one connection. Each gets two new connections.
import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import postgres from 'postgres'

const [host, port] = process.env.ADDRESS.split(':')
const login = { host, port, user: 'postgres', database: 'postgres' }
const opened = []
const pause = () => sleep(430)

// Returns a function that runs queries in order, and gives the first row or the error's code of each.
async function connect(options) {
  const client = new pg.Client({ ...login, ...options })
  const events = []
  client.on('notification', ({ channel, payload }) => events.push(`${channel}:${payload}`))
  client.on('error', ({ code }) => code && events.push(code))
  await client.connect()
  opened.push(client)
  async function run(...queries) {
    const outcomes = []
    for (const [text, ...values] of queries.map((query) => [query].flat())) {
      const reply = client.query({ ...(text.name ? text : { text }), values, rowMode: 'array' })
      outcomes.push(
        await reply.then(
          (results) => [results].flat().at(-1).rows[0] ?? 'ok',
          ({ code }) => code ?? 'closed',
        ),
      )
    }
    return outcomes
  }
  return Object.assign(run, { client, events })
}

// Each line is the name of a connection and its query. The result includes what the connections got besides.
const dialogue = (script) => async (a, b) => {
  const outcomes = []
  for (const [, name, sql] of script.matchAll(/^\s*([ab]): (.*)/gm))
    outcomes.push([sql, ...(await { a, b }[name](sql))])
  await pause()
  return [outcomes, a.events, b.events]
}

function withConnections(scenes) {
  const play = async (scene) => {
    const result = await scene(await connect(), await connect())
    await Promise.all(opened.splice(0).map((client) => client.end()))
    return result
  }
  return Object.fromEntries(Object.entries(scenes).map(([name, scene]) => [name, () => play(scene)]))
}

const locks = {
  'locks stack': dialogue(`
    a: SELECT pg_advisory_lock(10), pg_advisory_lock(10), pg_advisory_unlock(10)
    b: SELECT pg_try_advisory_lock(10), pg_advisory_unlock(10)
    a: SELECT pg_advisory_unlock_all()
    b: SELECT pg_try_advisory_lock(10)`),
  'shared locks and the two kinds of key': dialogue(`
    a: SELECT pg_advisory_lock_shared(11)
    b: SELECT pg_try_advisory_lock(11), pg_try_advisory_lock_shared(11), pg_try_advisory_lock(0, 11), pg_try_advisory_lock(NULL)`),
  'pg_locks lists them': dialogue(`
    a: SELECT pg_advisory_lock(-5000000000), pg_advisory_lock(-1, -2), pg_advisory_lock(-1, -2)
    b: SELECT json_agg((classid, objid, mode, granted, datname) ORDER BY objsubid) FROM pg_locks, pg_database WHERE classid > 9 AND oid = database`),
  'a rollback and an error free only transaction locks': dialogue(`
    a: BEGIN; SELECT pg_advisory_lock(17), pg_advisory_xact_lock(18); SAVEPOINT s; SELECT pg_advisory_xact_lock(19)
    b: SELECT pg_try_advisory_lock(19)
    a: ROLLBACK TO s; RELEASE s
    b: SELECT pg_try_advisory_lock(18), pg_try_advisory_lock(19)
    a: SELECT 1 / 0
    b: SELECT pg_try_advisory_lock(17), pg_try_advisory_lock(18)
    a: SELECT 1
    b: SELECT 2
    a: COMMIT
    a: SELECT 3`),
  async 'waiters get a lock in order'(a, b) {
    const order = []
    const waits = []
    await a('SELECT pg_advisory_lock(12)')
    for (const [name, run] of Object.entries({ b, c: await connect() })) {
      const lock = [{ name: 'lock', text: 'SELECT pg_advisory_xact_lock($1)' }, 12]
      waits.push(
        run('BEGIN', lock)
          .then((outcomes) => order.push([name, outcomes]))
          .then(() => run('COMMIT')),
      )
      await pause()
    }
    order.push('a')
    await Promise.all([a.client.end(), ...waits])
    return order
  },
  'a wait ends at its timeout': dialogue(`
    a: SELECT pg_advisory_lock(13)
    b: BEGIN; SET LOCAL lock_timeout = '230ms'; SELECT pg_advisory_lock(13)
    b: SELECT 1
    b: ROLLBACK; SET statement_timeout = 570
    b: SELECT pg_advisory_lock(13)`),
  async 'a wait can be cancelled'(a) {
    await a('SELECT pg_advisory_lock(14)')
    const query = postgres(login)`SELECT pg_advisory_lock(14)`.execute()
    await sleep(1300)
    query.cancel()
    return query.catch(({ code }) => code)
  },
  async 'a deadlock fails one of two'(a, b) {
    await a('BEGIN; SELECT pg_advisory_xact_lock(15)')
    await b('BEGIN; SELECT pg_advisory_xact_lock(16)')
    const outcomes = await Promise.all(
      [a, b].map((run, index) => run(['SELECT pg_advisory_xact_lock($1)', 16 - index])),
    )
    return outcomes.join('')
  },
  async 'a wait within a function writes once'(a, b) {
    await a('CREATE TABLE items (id serial); SELECT pg_advisory_lock(20)')
    const wait = b(
      'DO $$ BEGIN INSERT INTO items DEFAULT VALUES; PERFORM pg_advisory_xact_lock(20); EXCEPTION WHEN OTHERS THEN END $$',
    )
    await pause()
    return [
      await a('SELECT count(*), pg_advisory_unlock(20) FROM items'),
      await wait,
      await b('SELECT count(*) FROM items'),
    ]
  },
  async 'a writer waits for a lock that is held briefly'(a, b) {
    await a('BEGIN; SELECT pg_advisory_xact_lock(21)')
    const commit = pause().then(() => a('COMMIT'))
    await b('BEGIN', 'INSERT INTO items DEFAULT VALUES RETURNING id')
    return [await b('SELECT pg_advisory_xact_lock(21)', 'COMMIT'), await commit]
  },
  async 'a writer with repeatable results waits for any lock'(a, b) {
    await a('SELECT pg_advisory_lock(22)')
    await b('BEGIN', 'CREATE TABLE made (n int)', ['INSERT INTO made VALUES ($1) RETURNING n, now()', 1], 'TABLE made')
    const wait = b(['SELECT pg_advisory_xact_lock($1)', 22], 'COMMIT', 'SELECT count(*) FROM made')
    await pause()
    return [await a('TABLE made', 'SELECT pg_advisory_unlock(22)'), await wait]
  },
  async 'pg_terminate_backend frees them'(a, b) {
    const [[pid]] = await a('SELECT pg_backend_pid(), pg_advisory_lock(31)')
    const outcomes = await b(['SELECT pg_terminate_backend($1)', pid], 'SELECT pg_advisory_lock(31)')
    await pause()
    return [pid === a.client.processID, outcomes, a.events]
  },
  async 'idle timeouts free them'(a, b) {
    const c = await connect({ options: '-c idle_session_timeout=930' })
    await c('SELECT pg_advisory_lock(32)')
    await a('BEGIN; SET LOCAL idle_in_transaction_session_timeout = 170; SELECT pg_advisory_lock(33)')
    await b('SELECT pg_advisory_lock(32), pg_advisory_lock(33)')
    await pause()
    return [a.events, c.events]
  },
}

const readers = {
  async 'a reader makes way, and keeps now(), its local settings and its notifications'(a, b) {
    await b('LISTEN kept')
    const [time] = await a(
      'BEGIN; SELECT now()::text',
      ["SELECT set_config('app.k', $1, true)", 'x'],
      "SELECT pg_notify('kept', '')",
    )
    await pause()
    await b('SELECT 1')
    const outcomes = [b.events.length, await a(['SELECT now()::text = $1', ...time], 'SHOW app.k', 'COMMIT')]
    await pause()
    return [outcomes, b.events]
  },
  async 'a reader makes way any number of times'(a, b) {
    await a('BEGIN')
    for (let count = 0; count < 210; count++) await Promise.all([a(['SELECT $1::int', count]), b('SELECT 1')])
    return a('COMMIT')
  },
  'a read is not repeated': dialogue(`
    a: CREATE TABLE numbers AS SELECT 41 AS n
    a: BEGIN
    a: SELECT 1 / n, pg_try_advisory_xact_lock(n) FROM numbers
    b: UPDATE numbers SET n = 0
    a: TABLE numbers
    b: SELECT pg_try_advisory_lock(0), pg_try_advisory_lock(41)`),
  'computed settings and payloads keep their first values': dialogue(`
    b: CREATE TABLE versions AS SELECT 7 AS n; LISTEN versions
    a: BEGIN; SELECT set_config('app.v', n::text, true), pg_notify('versions', repeat(n::text, 7999)) FROM versions
    b: UPDATE versions SET n = 8
    a: SELECT length(set_config('app.long', repeat('../é', 20000), true)), set_config('app.none', NULL, true)
    b: UPDATE versions SET n = 9
    a: SHOW app.v
    a: COMMIT`),
  'the isolation can be set after making way': dialogue(`
    a: BEGIN
    b: SELECT 1
    a: SET TRANSACTION ISOLATION LEVEL SERIALIZABLE
    b: SHOW transaction_isolation
    a: SHOW transaction_isolation`),
  async 'a snapshot, a cursor, a chained commit and an update of no row are not repeated'(a, b) {
    const outcomes = []
    for (const [first, second] of [
      ['BEGIN ISOLATION LEVEL REPEATABLE READ; TABLE numbers', 'TABLE numbers'],
      ['BEGIN; DECLARE c CURSOR FOR TABLE numbers', 'FETCH c'],
      ['BEGIN; UPDATE numbers SET n = 99 WHERE n = 3', 'SELECT 1'],
      ["BEGIN; SELECT pg_notify('chain', ''); COMMIT AND CHAIN", 'SELECT 1'],
    ]) {
      await b('LISTEN chain')
      await a(first)
      const update = b('UPDATE numbers SET n = n + 1')
      await pause()
      outcomes.push(await a(second, 'COMMIT'), await update, await b('TABLE numbers'))
    }
    return [outcomes, b.events]
  },
}

const notifications = {
  'they reach listeners once, at the commit': dialogue(`
    a: LISTEN "1 {b}"; listen Low
    b: BEGIN; NOTIFY low, 'no'; ROLLBACK
    b: NOTIFY low, 'é'; NOTIFY low, 'é'; SELECT pg_notify('1 {b}', '2')`),
  'UNLISTEN spares others, and a rollback undoes LISTEN': dialogue(`
    a: LISTEN x
    b: LISTEN x
    b: UNLISTEN *
    b: BEGIN; LISTEN y; SAVEPOINT s; LISTEN x; ROLLBACK TO s; COMMIT
    b: NOTIFY x; NOTIFY y`),
  'a function may listen': dialogue(`
    a: DO $$ BEGIN EXECUTE 'LISTEN z'; END $$
    b: NOTIFY z`),
  async 'a listener gets them after its transaction'(a, b) {
    await a('LISTEN y', 'BEGIN')
    await b('NOTIFY y')
    await pause()
    return [a.events.length, await a('COMMIT'), a.events]
  },
  async 'postgres.js listens'(a) {
    const payloads = []
    await postgres(login).listen('a.b', (payload) => payloads.push(payload))
    await a(['SELECT pg_notify($1, $2)', 'a.b', 'hi'])
    await pause()
    return payloads
  },
}

const settings = {
  async 'RESET returns to the values of the login'(a) {
    const c = await connect({ options: '-c TimeZone=Asia/Tokyo --app.o=1\\ 2', application_name: 'shop' })
    await c("SET TIME ZONE 'Europe/Rome'; SET app.o = 3")
    return [
      await a('SHOW application_name'),
      await c('SHOW timezone', 'RESET app.o; SHOW app.o', 'RESET ALL; SHOW timezone', 'SHOW application_name'),
    ]
  },
  'an invalid setting fails the login': () => connect({ options: '-c work_mem=much' }).catch(({ code }) => code),
  'a rollback undoes SET': dialogue(`
    a: SET work_mem = '9MB'
    a: BEGIN; SET work_mem = '8MB'
    b: SHOW work_mem
    a: SHOW work_mem
    a: ROLLBACK
    b: SHOW search_path
    a: SHOW work_mem`),
  'custom settings exist only where they were set, also by a function': dialogue(`
    a: DO $$ BEGIN EXECUTE format('SET my.d = %L', 'o''\\'); END $$
    b: SELECT current_setting('my.d', true)
    b: SELECT current_setting('my.d')
    b: SHOW my.d
    b: SELECT set_config('My.D', 'b', true)
    b: SELECT current_setting('my.d', true)
    a: SHOW my.d`),
  async 'the login role has its settings and row security'(a) {
    await a("CREATE ROLE app LOGIN; ALTER ROLE app SET lock_timeout = '7s'; GRANT SELECT ON numbers TO app")
    await a('ALTER TABLE numbers ENABLE ROW LEVEL SECURITY')
    const c = await connect({ user: 'app' })
    const query =
      "SELECT current_user, count(*), current_setting('lock_timeout'), pg_try_advisory_lock(30) FROM numbers"
    return [
      await c(query, 'RESET SESSION AUTHORIZATION', query, 'DISCARD ALL', query),
      await a(query, 'SET ROLE app'),
      await c(query),
      await a(query),
    ]
  },
  'a read-only connection': dialogue(`
    b: SET SESSION CHARACTERISTICS AS TRANSACTION READ ONLY
    a: DELETE FROM items
    b: DELETE FROM items`),
  async 'DISCARD ALL and DEALLOCATE spare others'(a, b) {
    const named = { name: 'q', text: 'SELECT 1' }
    await a(named)
    await b(named, "SET work_mem = '9MB'; SELECT pg_advisory_lock(34)", 'DISCARD ALL')
    return [
      await b(named, 'SHOW work_mem', 'DEALLOCATE ALL'),
      await a(named, 'SELECT pg_try_advisory_lock(34)', 'DEALLOCATE q', named),
    ]
  },
  'statements that resemble the limits give no warning': dialogue(`
    a: CREATE INDEX CONCURRENTLY ON items (id)
    a: VACUUM items
    a: BEGIN; CREATE TEMP TABLE brief (id serial PRIMARY KEY) ON COMMIT DROP; INSERT INTO brief DEFAULT VALUES; SELECT lastval()
    a: CREATE FUNCTION nap() RETURNS void LANGUAGE sql AS 'SELECT pg_sleep(1)'; COMMIT`),
}

export const same = withConnections({ ...locks, ...readers, ...notifications, ...settings })

export const limits = withConnections({
  async secondDatabase(a) {
    await a('CREATE DATABASE other')
    return (await connect({ database: 'other' }))('TABLE items')
  },
  async lastValue(a, b) {
    await a("CREATE SEQUENCE ids; SELECT nextval('ids')")
    await b("SELECT nextval('ids')")
    return (await a('SELECT lastval()')).flat()
  },
  async writerWaitsForLock(a, b) {
    await a('SELECT pg_advisory_lock(40)')
    await b('BEGIN', 'INSERT INTO items DEFAULT VALUES RETURNING id')
    const wait = b('SELECT FROM pg_advisory_lock(40)')
    await pause()
    await a.client.end()
    return (await wait).flat()
  },
})

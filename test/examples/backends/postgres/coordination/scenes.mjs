// How three replicas coordinate through Postgres. A scene is its title, its module in apps/, that module's MODE, and its script.
// "BUG" marks a planted bug, for which the right verdict is a failure.
import { deepEqual, equal, ok } from 'node:assert/strict'
import { HOSTS } from './verdict.mjs'

const OTHERS = HOSTS.slice(1)
const sameItems = (got, wanted) => deepEqual(got.map(String).toSorted(), wanted.map(String))
const leaders = async (rig, hosts) => (await rig.each(hosts, 'isLeader')).filter(Boolean).length

async function elect(rig) {
  await rig.call('m0', 'start')
  await rig.sleep(1000)
  await rig.each(OTHERS, 'start')
  await rig.sleep(1500)
  deepEqual(await rig.all('isLeader'), [true, false, false])
}

async function leaderCrashes(rig) {
  await elect(rig)
  rig.crash('m0')
  await rig.sleep(2000)
  equal(await leaders(rig, OTHERS), 1)
}

async function leaderIsCut(rig) {
  await elect(rig)
  // Between two of the leader's queries. Linux sends no keep-alive while a reply is unacknowledged.
  await rig.sleep(250)
  rig.cut('m0')
  await rig.sleep(16_000)
  equal(await leaders(rig, OTHERS), 1)
}

async function leaderStepsDown(rig) {
  await leaderIsCut(rig)
  equal(await leaders(rig, HOSTS), 1)
}

async function leaderAfterRestart(rig) {
  await elect(rig)
  await rig.restartDatabase()
  await rig.sleep(3000)
  equal(await leaders(rig, HOSTS), 1)
}

async function lockInTurn(rig) {
  for (const host of HOSTS) ok(await rig.call(host, 'lockAndUnlock'), 'the lock has leaked')
}

async function fillCaches(rig) {
  await rig.sql('CREATE TABLE price AS SELECT 1 AS n')
  await rig.all('start')
  await rig.all('read')
}

async function invalidation(rig) {
  await fillCaches(rig)
  await rig.call('m0', 'write', 2)
  await rig.sleep(1000)
  deepEqual(await rig.all('read'), [2, 2, 2])
}

async function missedInvalidation(rig) {
  await fillCaches(rig)
  rig.cut('m2')
  await rig.restartDatabase()
  await rig.sleep(1500)
  await rig.call('m0', 'write', 2)
  rig.heal()
  await rig.sleep(35_000)
  deepEqual(await rig.all('read'), [2, 2, 2])
}

async function oneMail(rig) {
  await fillCaches(rig)
  await rig.call('m0', 'signUp', 1)
  await rig.sleep(1000)
  deepEqual((await rig.all('sent')).flat(), [1])
}

async function startAdapters(rig) {
  await rig.sql(
    'CREATE TABLE socket_io_attachments (id bigserial UNIQUE, created_at timestamptz DEFAULT now(), payload bytea)',
  )
  await rig.all('start')
  await rig.sleep(6000)
}

async function events(rig) {
  await startAdapters(rig)
  const sizes = [5, 20_000]
  for (const size of sizes) {
    await rig.call('m0', 'send', size)
    await rig.sleep(1000)
  }
  deepEqual(await rig.all('received'), [[], sizes, sizes])
}

async function repliesAfterRestart(rig) {
  await startAdapters(rig)
  await rig.restartDatabase()
  await rig.sleep(12_000)
  sameItems(await rig.call('m0', 'who'), OTHERS)
}

async function repliesDuringCut(rig) {
  await startAdapters(rig)
  rig.cut('m2')
  await rig.call('m0', 'who')
}

async function migration(rig) {
  await rig.all('start')
  await rig.sleep(7000)
  deepEqual(await rig.all('status'), ['ready', 'ready', 'ready'])
  deepEqual(await rig.sql('TABLE accounts'), [{ cents: 100 }])
}

const jobs =
  (waitMs, { restart } = {}) =>
  async (rig) => {
    const ids = [0, 1, 2, 3, 4, 5]
    for (const host of HOSTS) await rig.call(host, 'start')
    await rig.sleep(1500)
    for (const id of ids) await rig.call(HOSTS[id % 3], 'add', id, restart ? 4 : 0)
    if (restart) await rig.restartDatabase()
    await rig.sleep(waitMs)
    sameItems((await rig.all('done')).flat(), ids)
  }

const SCHEMAS = HOSTS.map((host) => `CREATE SCHEMA ${host}; CREATE TABLE ${host}.t AS SELECT '${host}'`).join(';')
const POLICY = `CREATE ROLE app; CREATE TABLE t AS SELECT unnest('{m0,m1,m2}'::text[]) AS tenant; GRANT SELECT ON t TO app;
  ALTER TABLE t ENABLE ROW LEVEL SECURITY; CREATE POLICY own ON t USING (tenant = current_setting('app.tenant'))`

const setPath = (host) => ['query', `SET search_path = ${host}`]
const openWithPath = (host) => ['open', { options: `-c search_path=${host}` }]
const setRole = (host) => ['query', `SET ROLE app; SELECT set_config('app.tenant', '${host}', false)`]
const reopen = () => ['open']

const tenants =
  (schema, ...steps) =>
  async (rig) => {
    await rig.sql(schema)
    await rig.all('open')
    for (const host of HOSTS) for (const step of steps) await rig.call(host, ...step(host))
    deepEqual((await rig.all('query', 'TABLE t')).flat(), HOSTS)
  }

async function timeZones(rig) {
  await rig.all('open')
  await rig.call('m1', 'query', "SET TIME ZONE 'UTC'")
  await rig.call('m0', 'query', "SET TIME ZONE 'Asia/Tokyo'")
  deepEqual(await rig.call('m1', 'query', "SELECT '2020-01-01 20:00Z'::timestamptz::date::text"), ['2020-01-01'])
}

const counter = (options) => async (rig) => {
  await rig.sql('CREATE TABLE t AS SELECT 0 AS n; CREATE TABLE audit (n int)')
  await rig.all('increment', options)
  deepEqual(await rig.sql('TABLE t'), [{ n: 3 }])
}

const queue = (ms) => async (rig) => {
  await rig.sql('CREATE TABLE t AS SELECT generate_series(1, 3) AS n')
  sameItems(await rig.all('takeJob', ms), [1, 2, 3])
}

const awaitPool = (first) => (rig) => rig.call('m0', 'awaitPool', first)

export default [
  ['leader: try_lock, failover after a crash', 'leader', '', leaderCrashes],
  ['leader: blocking lock, failover', 'leader', 'blocking', leaderCrashes],
  ['leader: transaction lock, failover', 'leader', 'xact', leaderCrashes],
  ['leader: one after a database restart', 'leader', '', leaderAfterRestart],
  ['leader: idle_session_timeout, exactly one after a cut', 'leader', 'lease', leaderStepsDown],
  ['leader: keepalives, takeover after a cut', 'leader', 'keepalive', leaderIsCut],
  ['leader BUG: no timeout, takeover after a cut', 'leader', '', leaderIsCut],
  ['leader BUG: ignores its lost connection', 'leader', 'unchecked', leaderAfterRestart],
  ['leader BUG: unlocks on another pooled connection', 'plain', '', lockInTurn],
  ['pg-listen: caches are invalidated', 'pg-listen', '', invalidation],
  ['pg-listen: clears its cache on reconnecting', 'pg-listen', '', missedInvalidation],
  ['pg-listen BUG: keeps its cache on reconnecting', 'pg-listen', 'stale', missedInvalidation],
  ['pg-listen BUG: every host sends the mail', 'pg-listen', '', oneMail],
  ['socket.io: small and large events', 'socket.io', '', events],
  ['socket.io: acknowledgements after a restart', 'socket.io', '', repliesAfterRestart],
  ['socket.io BUG: expects an answer during a cut', 'socket.io', '', repliesDuringCut],
  ['migrate: waits for the lock', 'migrate', 'wait', migration],
  ['migrate: retries', 'migrate', 'retry', migration],
  ['migrate BUG: no lock', 'migrate', 'nolock', migration],
  ['migrate BUG: gives up when locked', 'migrate', '', migration],
  ['pg-boss: each job once', 'pg-boss', '', jobs(5000)],
  ['pg-boss: jobs survive a restart', 'pg-boss', '', jobs(10_000, { restart: true })],
  ['pg-boss BUG: a retry repeats the effect', 'pg-boss', 'twice', jobs(7000)],
  ['graphile: each job once', 'graphile', '', jobs(4000)],
  ['graphile: woken by NOTIFY', 'graphile', 'notify', jobs(3000)],
  ['graphile: jobs survive a restart', 'graphile', '', jobs(10_000, { restart: true })],
  ['graphile BUG: a retry repeats the effect', 'graphile', 'twice', jobs(7000)],
  ['settings: SET search_path', 'plain', '', tenants(SCHEMAS, setPath)],
  ['settings: search_path as an option', 'plain', '', tenants(SCHEMAS, openWithPath)],
  ['settings: SET ROLE with row security', 'plain', '', tenants(POLICY, setRole)],
  ['settings: time zone', 'plain', '', timeZones],
  ['settings BUG: not set again after reconnecting', 'plain', '', tenants(SCHEMAS, setPath, reopen)],
  ['transactions: FOR UPDATE', 'plain', '', counter({ lock: 'FOR UPDATE' })],
  ['transactions: under a transaction lock', 'plain', '', counter({ first: 'SELECT pg_advisory_xact_lock(1)' })],
  ['transactions: SKIP LOCKED, 1 s jobs', 'plain', '', queue(1000)],
  ['transactions: SKIP LOCKED, 6 s jobs', 'plain', '', queue(6000)],
  ['transactions: awaits the pool after a read', 'plain', '', awaitPool('SELECT 1')],
  ['transactions: awaits the pool after a write', 'plain', '', awaitPool('CREATE TABLE t ()')],
  ['transactions BUG: lost update', 'plain', '', counter({})],
  ['transactions BUG: lost update after a write', 'plain', '', counter({ first: 'INSERT INTO audit VALUES (1)' })],
]

// Relays each tenant's outbox to RECEIVER_URL, in order. `POST /TENANT` adds an event. LEASE_MS=0 shows why a task needs a lease.
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import { Cluster } from 'rollcall'
import { createTasks } from 'rollcall/tasks'

const { NAME, HOST, UDP_PORT, HTTP_PORT = 8080, ROLLCALL_SEEDS, ROLLCALL_KEY } = process.env
const { DATABASE_URL, RECEIVER_URL, LEASE_MS = 10_000, POLL_MS = 2000 } = process.env
/** For each of an event's three steps. Together they must fit into the lease, and into the 7 s of a leave. */
const STEP_MS = 2000

// Locks the tenant's row until the commit, so events become visible in the order of their numbers.
// A real service runs this in the transaction that changes its data.
const APPEND = `
  WITH tenant AS (UPDATE tenants SET last_number = last_number + 1 WHERE id = $1 RETURNING id, last_number)
  INSERT INTO outbox (tenant, number, body) SELECT id, last_number, $2 FROM tenant RETURNING number`

// In a partition, each side runs this tenant's task. Only one gets the oldest event, and none can skip it.
const LEASE_OLDEST = `
  UPDATE outbox SET leased_until = now() + $2::integer * interval '1 millisecond'
  WHERE tenant = $1 AND number = (SELECT min(number) FROM outbox WHERE tenant = $1) AND leased_until <= now()
  RETURNING number, body`

const warn = (error) => console.warn(error.message)
const server = createServer((request, response) => {
  text(request)
    .then((body) => append(request.url.slice(1), body))
    .then(
      (number) => response.writeHead(number === undefined ? 404 : 200).end(`${number ?? 'no such tenant'}\n`),
      (error) => {
        warn(error)
        response.writeHead(500).end('perhaps saved\n')
      },
    )
})
const options = { name: NAME, host: HOST, port: UDP_PORT, seeds: ROLLCALL_SEEDS, keys: ROLLCALL_KEY }
const cluster = new Cluster({ ...options, leaveOn: ['SIGINT', 'SIGTERM'], onShutdown: () => server.close() })
const db = new pg.Pool({
  connectionString: DATABASE_URL,
  statement_timeout: STEP_MS - 500,
  query_timeout: STEP_MS, // after a silent failover, an old connection never replies
  connectionTimeoutMillis: STEP_MS,
}).on('error', warn)
cluster.on('warning', warn).on('close', () => db.end())

export const relays = createTasks(cluster, 'outbox', async (tenant, { signal, handle }) => {
  let wake
  handle(() => wake.abort())
  while (!signal.aborted) {
    wake = new AbortController() // before the query, so that no call is missed
    if (await relayOldest(tenant)) continue
    const early = AbortSignal.any([signal, wake.signal])
    await sleep(Number(POLL_MS), undefined, { signal: early }).catch(() => {})
  }
})

/** Takes no signal: a task that stops finishes its event, so the next host has no lease to wait for. */
async function relayOldest(tenant) {
  const [event] = (await db.query(LEASE_OLDEST, [tenant, LEASE_MS])).rows
  if (event === undefined) return false
  const body = JSON.stringify({ tenant, ...event })
  const response = await fetch(RECEIVER_URL, { method: 'POST', body, signal: AbortSignal.timeout(STEP_MS) })
  await response.body?.cancel()
  if (!response.ok) throw new Error(`the receiver has answered event ${event.number} with ${response.status}`)
  await db.query('DELETE FROM outbox WHERE tenant = $1 AND number = $2', [tenant, event.number])
  return true
}

async function append(tenant, body) {
  const [event] = (await db.query(APPEND, [tenant, body])).rows
  if (event !== undefined) relays.call(tenant).catch(warn) // if it fails, the next poll finds the event
  return event?.number
}

async function reload() {
  const { rows } = await db.query('SELECT id FROM tenants')
  relays.set(rows.map(({ id }) => id))
}

await cluster.start({ required: true })
setInterval(() => reload().catch(warn), 10_000).unref()
await reload().catch(warn)
server.listen(Number(HTTP_PORT), HOST)

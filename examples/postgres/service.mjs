// The holder of a lease writes invoices with consecutive numbers. FENCING=off shows why the lease alone is not enough.
import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import { Cluster } from 'rollcall'

const { NAME, ROLLCALL_SEEDS, DATABASE_URL, FENCING } = process.env
const cluster = new Cluster({ name: NAME, seeds: ROLLCALL_SEEDS })
const pool = new pg.Pool({
  connectionString: DATABASE_URL,
  // Without this, the server would keep each abandoned query that waits for a lock, and run out of connections.
  // PgBouncer refuses it. Behind that, delete the line, run ALTER ROLE your_user SET statement_timeout = 4000,
  // and tell PgBouncer to RECONNECT.
  statement_timeout: 4000,
  // After a silent failover, old connections never get a reply. pool.query() closes one whose query has timed out.
  query_timeout: 5000,
  connectionTimeoutMillis: 5000,
  // These find an idle one, such as a listener's.
  keepAlive: true,
  keepAliveInitialDelayMillis: 10_000,
})
pool.on('error', (error) => console.warn(error.message))

// Matches no row once a later holder has run it, and locks the row until the statement commits.
// It also counts a holder's attempts, since a query that has timed out may still arrive.
const FENCE = 'UPDATE fence SET token = $1, attempt = $2 WHERE (token, attempt) <= ($1, $2) RETURNING token'

async function writeInvoice(fence) {
  // Before the read, so that no former holder can write after it.
  await pool.query(FENCE, fence)
  const { rows } = await pool.query('SELECT coalesce(max(number), 0) + 1 AS number FROM invoices')
  const [{ number }] = rows
  await sleep(900) // preparing the invoice
  const { rowCount } = await pool.query(`WITH held AS (${FENCE}) INSERT INTO invoices SELECT $3, $4 FROM held`, [
    ...fence,
    number,
    NAME,
  ])
  console.log(`invoice ${number}`, rowCount === 1 ? 'written' : 'rejected')
}

cluster.lease('billing', { voters: ROLLCALL_SEEDS.split(',') }).on('gain', async ({ token, signal }) => {
  for (let attempt = 1; !signal.aborted; attempt++) {
    // If all holders pass the same token, the fence stops none of them.
    await writeInvoice(FENCING === 'off' ? [0, 0] : [token, attempt]).catch((error) => console.warn(error.message))
    await sleep(100)
  }
})

await cluster.start()

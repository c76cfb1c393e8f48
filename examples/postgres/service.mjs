// The holder of a lease writes invoices with consecutive numbers. FENCING=off shows why the lease alone is not enough.
import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import { Cluster } from 'rollcall'

const { NAME, ROLLCALL_SEEDS, DATABASE_URL, FENCING } = process.env
const cluster = new Cluster({ name: NAME, seeds: ROLLCALL_SEEDS })
const pool = new pg.Pool({ connectionString: DATABASE_URL })
pool.on('error', (error) => console.warn(error.message))

// Matches no row once a later holder has run it, and locks the row until the statement commits.
const FENCE = 'UPDATE fence SET token = $1 WHERE token <= $1 RETURNING token'

async function writeInvoice(token) {
  // Before the read, so that no former holder can write after it.
  await pool.query(FENCE, [token])
  const { rows } = await pool.query('SELECT coalesce(max(number), 0) + 1 AS number FROM invoices')
  const [{ number }] = rows
  await sleep(900) // preparing the invoice
  const { rowCount } = await pool.query(`WITH held AS (${FENCE}) INSERT INTO invoices SELECT $2, $3 FROM held`, [
    token,
    number,
    NAME,
  ])
  console.log(`invoice ${number}`, rowCount === 1 ? 'written' : 'rejected')
}

cluster.lease('billing', { voters: ROLLCALL_SEEDS.split(',') }).on('gain', async ({ token, signal }) => {
  while (!signal.aborted) {
    // If all holders pass the same token, the fence stops none of them.
    await writeInvoice(FENCING === 'off' ? 0 : token).catch((error) => console.warn(error.message))
    await sleep(100)
  }
})

await cluster.start()

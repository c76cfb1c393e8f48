import { setTimeout as sleep } from 'node:timers/promises'
import { crc32 } from 'node:zlib'
import pg from 'pg'
import { Cluster } from 'rollcall'
import { createTasks } from 'rollcall/tasks'

const { NAME, HOST, UDP_PORT, ROLLCALL_SEEDS, ROLLCALL_KEY, DATABASE_URL } = process.env
const warn = (error) => console.warn(error.message)
const options = { name: NAME, host: HOST, port: UDP_PORT, seeds: ROLLCALL_SEEDS, keys: ROLLCALL_KEY }
const cluster = new Cluster({ ...options, leaveOn: ['SIGINT', 'SIGTERM'] }).on('warning', warn)
const db = new pg.Pool({ connectionString: DATABASE_URL, connectionTimeoutMillis: 3000, query_timeout: 3000 })
db.on('error', warn)

const checks = createTasks(cluster, 'uptime', async (url, { signal }) => {
  while (true) {
    await sleep(5000 - ((Date.now() + crc32(url)) % 5000), undefined, { signal }) // steady across moves
    const limit = AbortSignal.any([signal, AbortSignal.timeout(3000)])
    const response = await fetch(url, { method: 'HEAD', signal: limit }).catch(() => undefined)
    signal.throwIfAborted() // a move is no outage
    await db.query('UPDATE targets SET is_up = $2, checked_at = now() WHERE url = $1', [url, response?.ok ?? false])
  }
})

async function reload() {
  const { rows } = await db.query('SELECT url FROM targets')
  checks.set(rows.map(({ url }) => url)) // the whole list, on every host
}

await cluster.start({ required: true })
setInterval(() => reload().catch(warn), 10_000).unref()
await reload().catch(warn)

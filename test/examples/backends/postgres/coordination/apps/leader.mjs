import { connect, MODE, sleep } from './common.mjs'

const SETUP = {
  lease: "SET idle_session_timeout = '3s'",
  keepalive: 'SET tcp_keepalives_idle = 2; SET tcp_keepalives_interval = 2; SET tcp_keepalives_count = 5',
  xact: 'BEGIN',
}
const TRY_LOCK = `SELECT pg_try_advisory_${MODE === 'xact' ? 'xact_' : ''}lock($1) AS held`

let leads = false
export const isLeader = () => leads

async function term() {
  const client = await connect(MODE === 'lease' ? { query_timeout: 1000, connectionTimeoutMillis: 1000 } : {})
  try {
    if (MODE in SETUP) await client.query(SETUP[MODE])
    if (MODE === 'blocking') await client.query('SELECT pg_advisory_lock($1)', [7])
    else while (!(await client.query(TRY_LOCK, [7])).rows[0].held) await sleep(300)
    leads = true
    for (;;) {
      await sleep(500)
      if (MODE !== 'unchecked') await client.query('SELECT 1')
    }
  } finally {
    leads = false
    client.connection.stream.destroy()
  }
}

export const start = () => void term().catch(() => setTimeout(start, 300))

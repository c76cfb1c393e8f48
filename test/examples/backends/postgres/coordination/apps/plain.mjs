import { connect, newPool, sleep } from './common.mjs'

const pool = newPool()
let own

export const open = async (options) => void (own = await connect(options))
export const query = async (text) => (await own.query(text)).rows?.flatMap(Object.values)

async function transaction(work) {
  const client = await pool.connect()
  try {
    await client.query('BEGIN')
    const result = await work(client)
    await client.query('COMMIT')
    return result
  } finally {
    client.release(true)
  }
}

export const increment = ({ lock = '', first }) =>
  transaction(async (client) => {
    if (first) await client.query(first)
    const { rows } = await client.query(`SELECT n FROM t ${lock}`)
    await sleep(500)
    await client.query('UPDATE t SET n = $1', [rows[0].n + 1])
  })

export const takeJob = (ms) =>
  transaction(async (client) => {
    const { rows } = await client.query('SELECT n FROM t LIMIT 1 FOR UPDATE SKIP LOCKED')
    await sleep(ms)
    await client.query('DELETE FROM t WHERE n = $1', [rows[0].n])
    return rows[0].n
  })

export const awaitPool = (first) =>
  transaction(async (client) => {
    await client.query(first)
    await pool.query('SELECT 1')
  })

export async function lockAndUnlock() {
  const client = await pool.connect()
  const { rows } = await client.query('SELECT pg_try_advisory_lock(1) AS held')
  await pool.query('SELECT pg_advisory_unlock(1)')
  client.release()
  return rows[0].held
}

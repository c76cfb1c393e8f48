import pg from 'pg'
import { DATABASE_URL, POOL_OPTIONS, SCHEMA } from './schema.mjs'

const warn = (error) => console.warn(error.message)
const pool = new pg.Pool({ connectionString: DATABASE_URL, ...POOL_OPTIONS })
pool.on('error', warn).on('connect', (client) => client.on('error', warn))

export const migrate = () => pool.query(SCHEMA)
export const find = async (table, id) => (await pool.query(`SELECT name FROM ${table} WHERE id = $1`, [id])).rows[0]

export async function order(id) {
  const client = await pool.connect()
  try {
    await client.query('BEGIN')
    await client.query('INSERT INTO orders VALUES ($1)', [id])
    await client.query('INSERT INTO lines VALUES ($1)', [id])
    await client.query('COMMIT')
    client.release()
  } catch (error) {
    client.release(error)
    throw error
  }
}

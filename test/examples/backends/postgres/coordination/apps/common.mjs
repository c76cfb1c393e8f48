import pg from 'pg'

export { setTimeout as sleep } from 'node:timers/promises'
export const { NAME, MODE, DATABASE_URL: connectionString } = process.env
export const ignore = () => {}

export const newPool = () =>
  new pg.Pool({ connectionString }).on('error', ignore).on('connect', (client) => client.on('error', ignore))

export async function connect(options) {
  const client = new pg.Client({ connectionString, ...options }).on('error', ignore)
  await client.connect()
  return client
}

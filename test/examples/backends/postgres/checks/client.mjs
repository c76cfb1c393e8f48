// A program with one connection, which the test drives.
import pg from 'pg'

let client
export const notifications = []

export async function connect(options) {
  client = new pg.Client({ host: 'db', user: 'postgres', ...options })
  client.on('error', (error) => console.warn(error.message))
  await client.on('notification', ({ payload }) => notifications.push(payload)).connect()
}

// Resolves to all values of the last statement.
export const query = async (...args) => [await client.query(...args)].flat().at(-1).rows.flatMap(Object.values)

setInterval(() => {}, 60_000)

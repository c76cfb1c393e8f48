// A program with one connection, which the test drives.
import pg from 'pg'

let client
export const notifications = []

export async function open(options) {
  const opened = new pg.Client({ host: 'db', user: 'postgres', ...options })
  await opened.on('error', (error) => console.warn(error.message)).connect()
  return opened
}

export async function connect(options) {
  client = (await open(options)).on('notification', ({ payload }) => notifications.push(payload))
}

// Resolves to all values of the last statement.
export const query = async (...args) => [await client.query(...args)].flat().at(-1).rows.flatMap(Object.values)

setInterval(() => {}, 60_000)

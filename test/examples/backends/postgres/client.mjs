// A program whose connections the test drives.
import pg from 'pg'

export async function connect(options) {
  const client = new pg.Client({ host: 'db', user: 'postgres', ...options })
  await client.on('error', (error) => console.warn(error.message)).connect()
  return client
}

setInterval(() => {}, 60_000)

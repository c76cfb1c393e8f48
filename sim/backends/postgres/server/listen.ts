import { createServer } from 'node:net'
import { Connection } from './connection.ts'
import type { Database } from './database.ts'
import { ERRORS } from './errors.ts'

export function listen(database: Database): void {
  createServer({ noDelay: true }, (socket) => void new Connection(database, socket).serve()).listen(5432)
  process.on('SIGTERM', () => {
    for (const client of database.clients.values()) client.close(ERRORS.shutdown)
    process.exit()
  })
}

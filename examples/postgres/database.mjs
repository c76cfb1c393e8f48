// The backend: Postgres compiled to WebAssembly, listening on its simulated host. Each process starts from prepare.mjs's dump.
import { readFileSync } from 'node:fs'
import { PGlite } from '@electric-sql/pglite'
import { PGLiteSocketServer } from '@electric-sql/pglite-socket'

const dump = readFileSync(new URL('./database.tar', import.meta.url))
export const db = await PGlite.create({ loadDataDir: new Blob([dump]) })
await new PGLiteSocketServer({ db, host: '0.0.0.0', port: 5432, maxConnections: 100 }).start()

/** The program of `postgres()`. */
import { configOf } from '../config.ts'
import { Database } from './database.ts'
import { Engine } from './engine.ts'
import { listen } from './listen.ts'
import type { Queries } from './pglite.ts'
import { TestClient } from './test-client.ts'
import { WriteAheadLog } from './write-ahead-log.ts'

const config = configOf(process.env)
const database = new Database(await Engine.start(config, new WriteAheadLog()), config.patienceMs)
listen(database)

export const db: Queries = new TestClient(database).queries

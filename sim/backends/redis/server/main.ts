/** The program that `redis()` runs on its host. */
import { createServer } from 'node:net'
import { serve } from './connection.ts'
import { core } from './core.ts'
import { reportDurability } from './durability.ts'
import { correctLua } from './lua/index.ts'
import { handleMissingCommands } from './missing-commands.ts'
import { omitValuesFromEvents } from './mutation-events.ts'
import { persist } from './persistence.ts'
import { countPublications } from './publications.ts'
import { recordRedeliveries } from './redelivery.ts'
import { useStableCursors } from './scan.ts'
import { TurnQueue } from './turn-queue.ts'

/** Redis's defaults. */
const PORT = 6379
const DATABASES = 16
const KEEP_ALIVE_MS = 300_000
const EXPIRY_INTERVAL_MS = 100

const server = new core.RedisServerState({ databaseCount: DATABASES, activeExpiryIntervalMs: false })
const persists = process.env['PERSISTS'] === 'true'
if (persists) persist(server)
for (const database of server.databases) {
  omitValuesFromEvents(database)
  recordRedeliveries(database)
}
correctLua()

// The package's own timer awaits a turn for each database. No command is half done when a timer fires, so this needs none.
setInterval(() => {
  for (const database of server.databases) if (database.keyspace.entries.size > 0) database.sweepExpired()
}, EXPIRY_INTERVAL_MS)

const executor = core.createRedisCommandExecutor()
handleMissingCommands(executor)
useStableCursors(executor)
countPublications(executor)
reportDurability(server, executor, persists)

const shared = { server, executor, turnQueue: new TurnQueue() }
const options = { allowHalfOpen: true, noDelay: true, keepAlive: true, keepAliveInitialDelay: KEEP_ALIVE_MS }
createServer(options, (socket) => serve(socket, shared)).listen(PORT)

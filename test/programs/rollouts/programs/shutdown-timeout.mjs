/** A leaked timer outlives the shutdown, so a watchdog exits with 1 before the grace period ends. */
import { serve, shutDown } from './common.mjs'

setInterval(() => {}, 60_000)
process.once('SIGTERM', async () => {
  setTimeout(() => process.exit(1), 27_000).unref()
  await shutDown()
})
await serve()

// A database that needs a while to start, and then counts requests.
import { createServer } from 'node:http'
import { setTimeout as sleep } from 'node:timers/promises'

await sleep(Number(process.env.STARTUP_MS ?? 0))
if (process.env.EXIT !== undefined) process.exit(Number(process.env.EXIT))
let requests = 0
createServer((_request, response) => response.end(String(++requests))).listen(5000)
export const readyMs = performance.now()

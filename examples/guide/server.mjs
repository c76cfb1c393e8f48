/** The entry file that server-test.mjs simulates. */
import { createServer } from 'node:http'
import { Cluster } from 'rollcall'

const { NAME, ROLLCALL_SEEDS, ROLLCALL_KEY } = process.env
const cluster = new Cluster({ name: NAME, seeds: ROLLCALL_SEEDS, keys: ROLLCALL_KEY, leaveOn: ['SIGTERM'] })
await cluster.start()
createServer((request, response) => response.end(`${cluster.size} members`)).listen(8080)

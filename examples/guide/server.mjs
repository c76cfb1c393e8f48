/** The entry file that server-test.mjs simulates. */
// #region server
import { createServer } from 'node:http'
import { Cluster } from 'rollcall'

const cluster = new Cluster({ name: process.env.NAME, seeds: process.env.ROLLCALL_SEEDS, leaveOn: ['SIGTERM'] })
await cluster.start()
createServer((request, response) => response.end(`${cluster.size} members`)).listen(8080)
// #endregion

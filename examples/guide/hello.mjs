/** Answers each request through a peer. It has a bug on purpose, which hello-test.mjs finds. */
// #region service
import { createServer } from 'node:http'
import { Cluster } from 'rollcall'

const { NAME, ROLLCALL_SEEDS } = process.env
const cluster = new Cluster({ name: NAME, seeds: ROLLCALL_SEEDS })
const pool = cluster.pool({ endpoint: ({ host }) => `http://${host}:8080`, timeoutMs: 1000 })
const fetchName = (url, { signal }) => fetch(`${url}/name`, { signal }).then((reply) => reply.text())

createServer((request, response) => {
  if (request.url === '/name') return response.end(NAME)
  pool.run(fetchName).then(
    (name) => response.end(`hello from ${name}`),
    (error) => {
      console.warn(error.message)
      response.writeHead(502).end()
    },
  )
}).listen(8080)
await cluster.start()
// #endregion

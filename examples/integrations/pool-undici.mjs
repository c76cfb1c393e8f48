/** Replaces pool-fetch.mjs, with an undici `Pool` of connections for each peer. */
import { Pool } from 'undici'

export function createPool(cluster) {
  return cluster.pool({
    endpoint: ({ host, metadata }) =>
      Number.isInteger(metadata?.httpPort) && !metadata.draining ? `http://${host}:${metadata.httpPort}` : undefined,
    open: (url) => new Pool(url),
    close: (client) => client.destroy(),
    check: async (client, { signal }) => {
      const { statusCode, body } = await client.request({ method: 'GET', path: '/ready', signal })
      await body.dump()
      return statusCode === 200
    },
    timeoutMs: 2000,
  })
}

export function getPrice(pool, item, signal) {
  const call = async (client, context) => {
    const request = { method: 'GET', path: '/price', query: { item }, signal: context.signal }
    const { statusCode, body } = await client.request(request)
    const text = await body.text()
    if (statusCode >= 500 || statusCode === 429) throw new Error(`status ${statusCode}`)
    return statusCode === 200 ? text : undefined
  }
  return pool.run(call, { retry: true, signal })
}

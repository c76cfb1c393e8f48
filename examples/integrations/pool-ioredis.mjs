/** A pool of ioredis clients, for peers that each run a Redis and publish its `redisPort`. */
import { Redis } from 'ioredis'

// #region open
async function open(url) {
  const options = { lazyConnect: true, enableOfflineQueue: false, autoResendUnfulfilledCommands: false }
  const client = new Redis(url, options).on('error', () => {}) // its commands report the errors
  await client.connect().catch((error) => {
    client.disconnect()
    throw error
  })
  return client
}
// #endregion

export function createPool(cluster) {
  return cluster.pool({
    endpoint: ({ host, metadata }) =>
      Number.isInteger(metadata?.redisPort) && !metadata.draining ? `redis://${host}:${metadata.redisPort}` : undefined,
    open,
    close: (client) => client.disconnect(),
    timeoutMs: 2000,
  })
}

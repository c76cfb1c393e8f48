/** Replaces pool-fetch.mjs, with a gRPC channel for each peer. */
// #region grpc
import { fileURLToPath } from 'node:url'
import { credentials, loadPackageDefinition, status } from '@grpc/grpc-js'
import { loadSync } from '@grpc/proto-loader'

const { Prices } = loadPackageDefinition(loadSync(fileURLToPath(new URL('prices.proto', import.meta.url))))

export function createPool(cluster) {
  return cluster.pool({
    endpoint: ({ host, metadata }) =>
      metadata?.grpcPort && !metadata.draining ? `${host}:${metadata.grpcPort}` : undefined,
    // By default, a channel waits up to two minutes before it reconnects.
    open: (address) => new Prices(address, credentials.createInsecure(), { 'grpc.max_reconnect_backoff_ms': 1000 }),
    close: (client) => client.close(),
    timeoutMs: 2000,
  })
}

export function getPrice(pool, item) {
  const call = (client, { signal }) =>
    new Promise((resolve, reject) => {
      const request = client.get({ item }, (error, reply) => {
        if (error && error.code !== status.NOT_FOUND) reject(error)
        else resolve(reply?.price)
      })
      signal.addEventListener('abort', () => request.cancel())
    })
  return pool.run(call, { retry: true })
}
// #endregion

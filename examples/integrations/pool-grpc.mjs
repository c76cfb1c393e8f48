/** Replaces pool-fetch.mjs, with a gRPC channel for each peer. */
// #region grpc
import { isIPv6 } from 'node:net'
import { fileURLToPath } from 'node:url'
import { credentials, loadPackageDefinition, status } from '@grpc/grpc-js'
import { loadSync } from '@grpc/proto-loader'

const { Prices } = loadPackageDefinition(loadSync(fileURLToPath(new URL('prices.proto', import.meta.url))))

/** Any other status, such as INVALID_ARGUMENT, is a healthy peer's answer to a bad request. */
const PEER_FAILURES = [
  'UNAVAILABLE',
  'RESOURCE_EXHAUSTED',
  'DEADLINE_EXCEEDED',
  'CANCELLED',
  'INTERNAL',
  'UNKNOWN',
  'UNIMPLEMENTED',
  'DATA_LOSS',
]

const CHANNEL = {
  'grpc.enable_retries': 0, // the pool decides what is repeated
  'grpc.max_reconnect_backoff_ms': 1000, // the default is two minutes
}

export function createPool(cluster) {
  return cluster.pool({
    endpoint: ({ host, metadata }) =>
      Number.isInteger(metadata?.grpcPort) && !metadata.draining
        ? `${isIPv6(host) ? `[${host}]` : host}:${metadata.grpcPort}`
        : undefined,
    open: (address) => new Prices(address, credentials.createInsecure(), CHANNEL),
    close: (client) => client.close(),
    timeoutMs: 2000,
  })
}

export async function getPrice(pool, item, signal) {
  const call = (client, context) =>
    new Promise((resolve, reject) => {
      const request = client.get({ item }, (error, reply) => {
        if (error && PEER_FAILURES.includes(status[error.code])) reject(error)
        else resolve({ error, reply })
      })
      context.signal.addEventListener('abort', () => request.cancel())
    })
  const { error, reply } = await pool.run(call, { retry: true, signal })
  if (error && error.code !== status.NOT_FOUND) throw error // outside the call, so it counts against no peer
  return reply?.price
}
// #endregion

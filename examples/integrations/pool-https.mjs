/** Calls peers over HTTPS, by their IP addresses. `getPrice` of pool-undici.mjs works with this pool. */
// #region https
import { Pool } from 'undici'

export function createPool(cluster, ca) {
  return cluster.pool({
    endpoint: ({ host, metadata }) =>
      Number.isInteger(metadata?.httpsPort) && !metadata.draining ? `https://${host}:${metadata.httpsPort}` : undefined,
    open: (url) => new Pool(url, { connect: { ca, servername: 'prices.internal' } }),
    close: (client) => client.destroy(),
    timeoutMs: 2000,
  })
}
// #endregion

/** The front end, with one pool for each role. */
// #region front
import { cluster, serve } from './member.ts'
import { describeItem } from './shop.ts'

const poolOf = (name: string) =>
  cluster.pool({
    name,
    endpoint: ({ host, metadata: { role, httpPort, draining } }) =>
      role === name && !draining ? `http://${host}:${httpPort}` : undefined,
    check: (url, { signal }) => fetch(`${url}/ready`, { signal }).then((reply) => reply.ok),
    timeoutMs: 2000,
    keepFailedMs: 300_000,
  })

const pools = [poolOf('price'), poolOf('stock')]
await serve((item, signal) => describeItem(pools, item, signal), pools)
// #endregion

/** The tutorial's pool of peers. */
// #region pool
import type { Cluster, ClusterPool } from 'rollcall'

export interface Metadata {
  httpPort: number
}

export function readMetadata(raw: unknown): Metadata {
  const { httpPort } = raw as Partial<Metadata>
  if (typeof httpPort !== 'number') throw new TypeError('httpPort must be a number')
  return { httpPort }
}

export function createPool(cluster: Cluster<Metadata>): ClusterPool<string, Metadata> {
  return cluster.pool({ endpoint: ({ host, metadata }) => `http://${host}:${metadata.httpPort}` })
}
// #endregion

/** The tutorial's pool of peers. */
// #region pool
import type { Cluster, Member } from 'rollcall'

export interface Metadata {
  httpPort: number
}

export function readMetadata(raw: unknown): Metadata {
  const { httpPort } = raw as Partial<Metadata>
  if (typeof httpPort !== 'number') throw new TypeError('httpPort must be a number')
  return { httpPort }
}

/** The HTTP endpoint of each peer, by name. */
export type Pool = Map<string, { host: string; port: number }>

export function createPool(cluster: Cluster<Metadata>): Pool {
  const pool: Pool = new Map()
  const add = ({ name, host, metadata }: Member<Metadata>) => pool.set(name, { host, port: metadata.httpPort })
  cluster.on('join', add)
  cluster.on('update', add)
  cluster.on('leave', ({ name }) => pool.delete(name))
  return pool
}
// #endregion

/** What the simulated and the real benchmark of the pool share. */
import type { Cluster, Pool, PoolOptions } from '../../../src/index.ts'
import { fraction, type Random } from '../../../src/protocol/tools/random.ts'

/** Longer than any run. */
export const KEEP_FAILED_MS = 300_000

/** The times of requests from independent users: a Poisson process. */
export function* arrivalTimes(random: Random, perSecond: number, fromMs: number, untilMs: number): Generator<number> {
  const gapMs = (): number => (-Math.log(1 - fraction(random)) * 1000) / perSecond
  for (let atMs = fromMs + gapMs(); atMs < untilMs; atMs += gapMs()) yield atMs
}

/** Leaves out `keepFailedMs` for a release that does not have it. */
export function createPool<M, Client>(
  cluster: Pick<Cluster<M>, 'pool'>,
  { keepFailedMs, ...options }: PoolOptions<M, Client> & { readonly keepFailedMs?: number | undefined },
): Pool<Client, M> {
  if (cluster.pool === undefined) throw new Error('Releases before 0.11 have no pool. Choose a later one.')
  const keeping = { ...options, keepFailedMs }
  try {
    return cluster.pool(keepFailedMs === undefined ? options : keeping)
  } catch (error) {
    if (!String(error).includes('keepFailedMs')) throw error
    return cluster.pool(options)
  }
}

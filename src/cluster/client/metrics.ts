/**
 * What a number of `stats()` means, and its name in Prometheus. A star in a path stands for all keys there: each is a sample of its
 * own, labelled with its key. A number without a metric is the sum of others that have one.
 */
export interface StatRule {
  /** Path in `ClusterStats`: `sent.byKind.*.packets`. */
  readonly path: string
  /** Name in Prometheus, without the prefix; undefined for a sum of others. */
  readonly metric: string | undefined
  /** A counter only rises; its metric ends in `_total`. */
  readonly type: 'counter' | 'gauge'
  /** Name of the label that holds the star's key; undefined if there is no star. */
  readonly label: string | undefined
  /** The same for a second star, which ends the path. */
  readonly innerLabel?: string | undefined
  readonly help: string
}

export function sum(path: string, help: string): StatRule {
  return { path, metric: undefined, type: 'counter', label: undefined, help }
}

export function counter(path: string, metric: string, help: string, label?: string, innerLabel?: string): StatRule {
  return { path, metric: `${metric}_total`, type: 'counter', label, innerLabel, help }
}

export function gauge(path: string, metric: string, help: string, label?: string): StatRule {
  return { path, metric, type: 'gauge', label, help }
}

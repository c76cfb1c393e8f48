/** `swarm --shard`: one of several machines takes its share of the seeds. */
import { UsageError } from '../../src/cli/command.ts'
import type { Campaign } from './campaign.ts'

export interface Shard {
  /** From 1 to `count`. */
  readonly index: number
  readonly count: number
}

/** What a shard's result records, so that `merge` can tell whether it has all of one swarm. */
export interface SavedShard extends Shard {
  /** The seeds of the whole swarm. */
  readonly of: Campaign['seeds']
}

export const SHARDS_LIMIT = 10_000

export function readShard(text: string): Shard {
  const [index, count] = /^\s*(\d+)\s*\/\s*(\d+)\s*$/.exec(text)?.slice(1).map(Number) ?? []
  if (index === undefined || count === undefined)
    throw new UsageError('must be a shard and the number of shards, such as 1/4')
  if (count < 1 || count > SHARDS_LIMIT) throw new UsageError(`the number of shards must be from 1 to ${SHARDS_LIMIT}`)
  if (index < 1 || index > count)
    throw new UsageError(
      `shards are numbered from 1 to ${count}${index === 0 ? '; add 1 to an index that starts at 0' : ''}`,
    )
  return { index, count }
}

/** Consecutive ranges, whose lengths differ by at most one. */
export function seedsOfShard([first, last]: Campaign['seeds'], { index, count }: Shard): Campaign['seeds'] {
  const total = last - first + 1
  if (total < count)
    throw new UsageError(
      `--shard ${index}/${count}: there are more shards than seeds in ${first}..${last}; use more seeds or fewer shards`,
    )
  const startOf = (before: number): number =>
    first + before * Math.floor(total / count) + Math.min(before, total % count)
  return [startOf(index - 1), startOf(index) - 1]
}

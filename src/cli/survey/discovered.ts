/** Seeds for a survey with `--discover`. */
import { Cluster, type KeyInput } from '../../index.ts'
import { keyList } from '../../input/keys.ts'
import type { DiscoverScope } from '../../runtime/port.ts'
import type { Seed } from '../../runtime/seeds.ts'
import { observerOptions, type Shared } from '../observer.ts'
import { seedOf } from '../targets.ts'

/** Each member has the whole list, so a few are enough. */
const MOST_SEEDS = 3

/** Tries each key in turn, since the members may not hold the first one yet. */
export async function discoveredSeeds(
  discover: DiscoverScope,
  shared: Shared,
  joinTimeoutMs: number,
): Promise<readonly Seed[]> {
  const all = keyList(shared.keys ?? []) as readonly KeyInput[]
  for (let first = 0; first < Math.max(1, all.length); first++) {
    const keys = [...all.slice(first), ...all.slice(0, first)]
    await using observer = new Cluster({ ...observerOptions(shared), keys, discover })
    // A key that finds nobody is expected here, and the command reports it if none does.
    observer.on('warning', () => {})
    await observer.start({ joinTimeoutMs })
    if (observer.size > 0)
      return observer
        .members()
        .slice(0, MOST_SEEDS)
        .map(({ address }) => seedOf(address))
  }
  return []
}

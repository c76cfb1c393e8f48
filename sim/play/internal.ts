/** Sets up the {@link InternalSetup} of a scenario. */
import type { ClusterOptions } from '../../src/cluster/options.ts'
import type { FormerMember } from '../../src/protocol/members/former.ts'
import type { Incarnation, Instance } from '../../src/protocol/types.ts'
import { DEFAULT_PORT } from '../../src/runtime/seeds.ts'
import { WALL_CLOCK_AT_START_MS } from '../machine/clock.ts'
import type { FailureHistory, InternalSetup } from '../scenario/internal.ts'
import { drawMetadata } from '../scenario/ordinary.ts'
import type { Simulation } from '../simulation/simulation.ts'

/** The options that the setup gives the member of a host. */
export function internalOptions(
  { defaultNames, metadataBytes, foreign }: InternalSetup,
  seed: number,
  host: string,
): Pick<ClusterOptions, 'name' | 'metadata' | 'cluster' | 'seeds'> {
  return {
    ...(defaultNames === true ? { name: undefined } : {}),
    ...(metadataBytes === undefined ? {} : { metadata: drawMetadata(seed, host, metadataBytes) }),
    ...(foreign?.includes(host) === true ? { cluster: 'foreign', seeds: [] } : {}),
  }
}

/** Must be called before the first run. */
export function applyInternal<S, M>(sim: Simulation<S, M>, { history, foreign = [], site }: InternalSetup): void {
  if (history !== undefined) sim.rememberFormer(formerMembers(history))
  for (const host of foreign) sim.markForeign(host)
  if (site !== undefined) sim.markSite(site)
}

/** They count as younger than the members that saw them come and go. No host is given an address in 100.64.0.0/16. */
export function formerMembers({ count, everyMs }: FailureHistory): readonly FormerMember[] {
  return Array.from({ length: count }, (_, index) => ({
    claim: {
      name: `former-${index}`,
      instance: index.toString(16).padStart(8, '0').padStart(16, 'f') as Instance,
      incarnation: (WALL_CLOCK_AT_START_MS + 1 + index) as Incarnation,
      state: 'alive',
      address: { host: `100.64.${Math.floor(index / 250)}.${1 + (index % 250)}`, port: DEFAULT_PORT },
      metadata: Uint8Array.of(0xc0),
      tail: undefined,
    },
    failedAgoMs: (count - index) * everyMs,
  }))
}

/** Gives a generated scenario members as people deploy them: with pods' names, a key and unequal metadata. */
import { METADATA_LIMIT } from '../../src/wire/limits.ts'
import { Dice } from './dice.ts'
import type { InternalScenario, MetadataSizes } from './internal.ts'
import { withHosts } from './renaming.ts'
import { hostsOf } from './scenario.ts'

/** The share of seeds. The others keep small claims, of which many fit into a packet. */
const SHARE = 0.75

/** The chance of a key for a scenario that has none. */
const KEY_CHANCE = 0.5

/** Their pods' names have 20 to 63 characters. */
const DEPLOYMENTS = ['api', 'checkout-api', 'checkout-reconciliation-worker-eu-central-blue']

export const ANY_METADATA: MetadataSizes = { atLeast: 0, atMost: METADATA_LIMIT }

const SIZES: readonly MetadataSizes[] = [
  { atLeast: 80, atMost: 120 },
  ANY_METADATA,
  ANY_METADATA,
  { atLeast: 400, atMost: METADATA_LIMIT },
]

/** The chance that a size is one of the two ends of its range. */
const EXTREME = 0.2

/** The faults and their times stay as they are. */
export function mostlyWithOrdinaryMembers(scenario: InternalScenario): InternalScenario {
  const dice = new Dice(scenario.seed, 'ordinary members')
  if (!dice.chance(SHARE)) return scenario
  const pods = hostsOf(scenario).map((host) => podNameOf(scenario.seed, host))
  const renamed = withHosts(scenario, pods)
  return {
    ...renamed,
    ...(dice.chance(KEY_CHANCE) ? { sealed: true } : {}),
    internal: { ...renamed.internal, metadataBytes: dice.one(SIZES) },
  }
}

/** It ends in the host's name, so it is unique, and stays the same when other hosts are left out. */
function podNameOf(seed: number, host: string): string {
  return `${new Dice(seed, 'pod name', host).one(DEPLOYMENTS)}-${`-${host}`.padStart(16, '7d9f8b6c54')}`
}

/** Text whose encoded size is within the range, or a byte less where no text has that size. Undefined for 0 bytes. */
export function drawMetadata(seed: number, host: string, { atLeast, atMost }: MetadataSizes): string | undefined {
  const dice = new Dice(seed, 'metadata size', host)
  const bytes = dice.chance(EXTREME) ? dice.one([atLeast, atMost]) : dice.whole(atLeast, atMost)
  if (bytes === 0) return undefined
  // MessagePack's header grows at 32 and at 256 characters.
  const headerBytes = bytes <= 32 ? 1 : bytes <= 257 ? 2 : 3
  return ''.padEnd(bytes - headerBytes, dice.whole(0, 0x4000_0000).toString(36))
}

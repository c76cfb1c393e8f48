import { hashText } from '../../protocol/tools/hash.ts'

/** So many members may all probe at once. */
const SMALL_CLUSTER = 5

const HASHES = 0x1_0000_0000

/**
 * How long a pool waits before it probes a peer whose calls fail. All callers see that at once, and a busy member that gets all
 * their probes answers too late, and is removed. Spread like this, they add about two probes an interval.
 */
export function probeDelayMs(caller: string, peer: string, members: number, probeIntervalMs: number): number {
  const share = hashText(`${caller} ${peer}`) / HASHES
  return (share * Math.max(0, members - SMALL_CLUSTER) * probeIntervalMs) / 2
}

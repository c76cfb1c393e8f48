/** How the comparisons isolate a cluster and read its costs from `/proc`. */
import { readFileSync } from 'node:fs'

/** Runs a command as process 1 of new namespaces. When it exits, the kernel removes their processes, mounts and links. */
export const UNSHARE: readonly string[] = [
  'unshare',
  '--map-root-user',
  '--net',
  '--uts',
  '--pid',
  '--fork',
  '--kill-child',
  '--mount-proc',
]

/** The unit of processor time in `/proc/PID/stat`. */
const TICK_MS = 10

/** The CPU time of a process, and that of its children that have exited. */
export function cpuOf(pid: number | undefined): { readonly ownMs: number; readonly childrenMs: number } {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8')
    .replace(/^.*\) /, '')
    .split(' ')
  const userAndSystem = (at: number): number => (Number(fields[at]) + Number(fields[at + 1])) * TICK_MS
  return { ownMs: userAndSystem(11), childrenMs: userAndSystem(13) }
}

/** What the network devices whose names start with `prefix` have received so far. */
export function receivedBy(prefix: string): { readonly packets: number; readonly bytes: number } {
  const total = { packets: 0, bytes: 0 }
  for (const [, name, bytes, packets] of readFileSync('/proc/net/dev', 'utf8').matchAll(/^ *(\w+): *(\d+) +(\d+)/gm)) {
    if (!name?.startsWith(prefix)) continue
    total.packets += Number(packets)
    total.bytes += Number(bytes)
  }
  return total
}

/** What the operating system says about the size of datagrams. */
import type { NetworkInterfaceInfo } from 'node:os'
import { readSystemFile } from './permissions.ts'

/** Linux's default for loopback. macOS refuses datagrams above 9,216 bytes by default. */
export const LOOPBACK_MTU: number = process.platform === 'linux' ? 65_536 : 9000

/** Only Linux exposes it. The first file follows the network namespace, but needs IPv6. */
export function interfaceMtu(
  host: string,
  interfaces: NodeJS.Dict<readonly NetworkInterfaceInfo[]>,
): number | undefined {
  const name = Object.keys(interfaces).find((one) => interfaces[one]?.some(({ address }) => address === host))
  if (name === undefined) return undefined
  for (const file of [`/proc/sys/net/ipv6/conf/${name}/mtu`, `/sys/class/net/${name}/mtu`]) {
    try {
      return Number(readSystemFile(file)) || undefined
    } catch {
      // Not on this system.
    }
  }
  return undefined
}

/** IPv4 subnets and their broadcast addresses. Every address is in a /16, apart from those of loopback. */
import { isLoopback } from '../../src/protocol/types.ts'
import { isIpv6 } from './bound.ts'

export const SUBNET_BITS: number = 16
export const NETMASK: string = '255.255.0.0'

/** Reaches every machine on the sender's network, whatever its subnet. */
export const LIMITED_BROADCAST: string = '255.255.255.255'
const LOOPBACK_BROADCAST = '127.255.255.255'

/** Whether an interface with the address `own` receives `destination` as a broadcast. */
export function receivesBroadcast(own: string, destination: string): boolean {
  return !isIpv6(own) && (destination === LIMITED_BROADCAST || destination === directedBroadcast(own))
}

/** A quick test that rules out nearly all unicast addresses. */
export function mayBeBroadcast(host: string): boolean {
  return host.endsWith('.255.255')
}

function directedBroadcast(own: string): string {
  return isLoopback(own) ? LOOPBACK_BROADCAST : `${own.split('.', 2).join('.')}.255.255`
}

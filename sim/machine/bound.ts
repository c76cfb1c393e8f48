/** Sockets that are bound to an address, or to all of a machine: the same for UDP and TCP. */

/** All addresses of the machine: those of IPv4, or those of both families. */
export function isWildcard(host: string): boolean {
  return host === '0.0.0.0' || host === '::'
}

/** Whether a socket that is bound to the first address hears what is sent to the second. */
export function hears(bound: string, host: string): boolean {
  return bound === '::' || bound === host || (bound === '0.0.0.0' && !isIpv6(host))
}

/** For text that is known to be an IP address. Node's `isIPv6` validates it too, which is too slow for every datagram. */
export function isIpv6(address: string): boolean {
  return address.includes(':')
}

/** Node can neither read nor clear `IPV6_V6ONLY`, so a socket bound to `::` keeps the system's default. */
import { createSocket } from 'node:dgram'
import { mapped } from './ip.ts'
import { takeAsIs } from './lookup.ts'
import { readSystemFile } from './permissions.ts'
import { closeSocket } from './spare-sockets.ts'

/** Whether such a socket is known to have no IPv4. Never rejects. */
export async function defaultsToIpv6Only(): Promise<boolean> {
  try {
    if (process.platform.endsWith('bsd')) return await refusesMappedAddress()
    return readSystemFile('/proc/sys/net/ipv6/bindv6only').trim() === '1'
  } catch {
    return false
  }
}

/** The BSDs have no file with that setting, but an IPv6-only socket cannot bind an IPv4-mapped address. */
function refusesMappedAddress(): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = createSocket({ type: 'udp6', lookup: takeAsIs })
    const finish = (isRefused: boolean): void => closeSocket(socket, () => resolve(isRefused))
    socket.once('error', ({ code }: NodeJS.ErrnoException) => finish(code === 'EINVAL' || code === 'EADDRNOTAVAIL'))
    socket.bind({ address: mapped('127.0.0.1'), port: 0, exclusive: true }, () => finish(false))
  })
}

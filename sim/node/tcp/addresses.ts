/** Converts between the addresses that a program sees and those of the virtual network, which has no IPv4-mapped ones. */
import { isIPv6, SocketAddress, type AddressInfo } from 'node:net'
import type { Address } from '../../../src/protocol/types.ts'
import { SHARED_NETWORK } from '../../machine/machine.ts'
import { loopbackSource, TCP_PORTS } from '../../machine/tcp.ts'
import type { VirtualProcess } from '../../process/process.ts'

/** In canonical spelling, and unmapped. */
export function networkHost(address: string): string {
  if (!isIPv6(address)) return address
  return new SocketAddress({ address, family: 'ipv6' }).address.replace(/^::ffff:(?=\d+\.)/, '')
}

/** A connection to a wildcard address goes to loopback. */
export function destinationHost(address: string): string {
  const host = networkHost(address)
  if (host === '0.0.0.0') return '127.0.0.1'
  return host === '::' ? '::1' : host
}

/** The machine's address on the network that leads to the destination. */
export function sourceHost({ machine, network }: VirtualProcess, destination: string): string {
  if (machine.has(destination)) return loopbackSource(destination)
  const targets = network.at(machine, destination).flatMap(({ addresses }) => addresses)
  const via = targets.find(({ host }) => host === destination)?.network ?? SHARED_NETWORK
  const candidates = machine.addresses.filter(({ host }) => isIPv6(host) === isIPv6(destination))
  const source = candidates.find((own) => own.network === via) ?? candidates[0]
  return source?.host ?? machine.address
}

/** An IPv6 socket reports IPv4 addresses as mapped ones. */
export function addressInfo({ host, port }: Address, isIPv6Socket: boolean): AddressInfo {
  const address = isIPv6Socket && !isIPv6(host) ? `::ffff:${host}` : host
  return { address, family: isIPv6Socket ? 'IPv6' : 'IPv4', port: port % TCP_PORTS }
}

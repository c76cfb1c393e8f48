/** How large a datagram may be on the way to a peer. Only the user and the operating system can know that. */
import { RollcallError } from '../errors.ts'
import type { PathLimits } from '../protocol/layer.ts'
import { isLoopback } from '../protocol/types.ts'
import type { Surroundings, Transport } from './surroundings.ts'
import { DATAGRAM_LIMIT, IP_HEADERS_BYTES, LARGE_DATAGRAM_LIMIT } from '../wire/limits.ts'

type Machine = Pick<Surroundings, 'owns' | 'loopbackMtu' | 'interfaceMtu'>

export function pathLimits(
  mtu: number | undefined,
  { receiveBufferBytes }: Transport,
  machine: Machine,
): Omit<PathLimits, 'slices'> {
  // Members behind one NAT share an address too, but it is not their machine's.
  const isLocal = (own: string, peer: string): boolean => isLoopback(peer) || (peer === own && machine.owns(peer))
  return {
    mtu,
    receiveBufferBytes,
    datagramBytes(own, peer) {
      const known = mtu ?? (isLocal(own, peer) ? machine.loopbackMtu : undefined)
      return known === undefined ? DATAGRAM_LIMIT : Math.min(LARGE_DATAGRAM_LIMIT, known - IP_HEADERS_BYTES)
    },
  }
}

/** The system fragments what exceeds the interface's MTU, so no loss would reveal this mistake. */
export function mtuWarning(mtu: number | undefined, host: string, machine: Machine): RollcallError | undefined {
  const actual = mtu === undefined ? undefined : machine.interfaceMtu?.(host)
  if (mtu === undefined || actual === undefined || mtu <= actual) return undefined
  const problem = `mtu is ${mtu}, but the interface of ${host} has an MTU of ${actual}, so large datagrams are fragmented`
  return new RollcallError('ROLLCALL_OPTIONS', `${problem}; set mtu to the smallest MTU between members, or remove it`)
}

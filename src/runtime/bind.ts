import { reasonOf, RollcallError } from '../errors.ts'
import type { Address } from '../protocol/types.ts'
import type { Surroundings, Transport, TransportHandlers } from '../surroundings.ts'
import { isHost } from '../wire/fields.ts'
import type { RuntimeOptions } from './port.ts'

/** Key: the system's code. What to do about it. */
const BIND_FAILURES: Readonly<Record<string, string>> = {
  EADDRINUSE:
    ': another process has this port; end it, or set port to another one, or to 0 for any free port. If it is about to exit, as in a reload, set or raise waitForPredecessorMs in start()',
  EADDRNOTAVAIL:
    ': no interface of this machine has this address; set host to one of its own, and advertise.host to the one that others see',
  EMFILE: ': this process is out of file descriptors; raise its limit (ulimit -n)',
  EACCES: ': this process may not take this port; set port to one above 1023',
}

/**
 * Binds the socket, and finds the address that others are told. Rejects with `ROLLCALL_ADDRESS` if a host cannot be looked up, the
 * port is taken, or an address is not this machine's or of no use to others.
 */
export async function bind(
  { host: asked, port, advertise, unref }: RuntimeOptions,
  surroundings: Surroundings,
  signal: AbortSignal,
  handlers: TransportHandlers,
): Promise<{ readonly transport: Transport; readonly address: Address }> {
  const bindHost = await hostAddress(surroundings, asked, 'host', signal)
  const told =
    advertise.host === undefined ? undefined : await hostAddress(surroundings, advertise.host, 'advertise.host', signal)
  const transport = await surroundings.bind({ host: bindHost, port, unref }, handlers).catch((cause: unknown) => {
    const reason = reasonOf(cause)
    throw new RollcallError(
      'ROLLCALL_ADDRESS',
      `${bindHost} port ${port} cannot be bound (${reason})${BIND_FAILURES[reason] ?? ''}`,
      { cause },
    )
  })
  try {
    const host = told ?? likeliestHost(surroundings, transport.bound)
    if (isHost(host)) return { transport, address: { host, port: advertise.port ?? transport.bound.port } }
    throw new RollcallError(
      'ROLLCALL_ADDRESS',
      `${host as string} cannot be advertised, because it is not the address of one machine; set advertise.host`,
    )
  } catch (error) {
    await transport.close()
    throw error
  }
}

export function isPortTaken(error: unknown): boolean {
  return error instanceof RollcallError && reasonOf(error.cause) === 'EADDRINUSE'
}

/** Does not fall back to loopback if the system fails: the member would start, and no other machine could reach it. */
function likeliestHost(surroundings: Surroundings, bound: Address): string {
  try {
    return surroundings.advertisable(bound.host)[0] as string
  } catch (cause) {
    const remedy =
      'set advertise.host, or check that the process has file descriptors left and may open AF_NETLINK sockets'
    throw new RollcallError(
      'ROLLCALL_ADDRESS',
      `the network interfaces cannot be listed (${reasonOf(cause)}); ${remedy}`,
      { cause },
    )
  }
}

async function hostAddress(
  surroundings: Surroundings,
  host: string,
  option: string,
  signal: AbortSignal,
): Promise<string> {
  const addresses = await surroundings.resolve(host, signal).catch((cause: unknown) => {
    throw new RollcallError('ROLLCALL_ADDRESS', `${option}: ${host} cannot be looked up (${reasonOf(cause)})`, {
      cause,
    })
  })
  if (addresses[0] === undefined) throw new RollcallError('ROLLCALL_ADDRESS', `${option}: ${host} has no address`)
  return addresses[0]
}

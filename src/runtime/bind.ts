import { lookupCause, reasonOf, RollcallError } from '../errors.ts'
import { type Address, isLoopback } from '../protocol/types.ts'
import type { Surroundings, Transport, TransportHandlers } from './surroundings.ts'
import { isHost } from '../wire/fields.ts'
import { advertisedAddress, preferredAddress } from './families.ts'
import { LoopbackPair } from './loopback-pair.ts'
import { ALLOW_NET, withNetAdvice } from './net-permission.ts'
import { familyOf } from './own-address.ts'
import type { RuntimeOptions } from './port.ts'
import { lacksPort } from './seeds.ts'

/** Key: the system's code. What to do about it. */
const BIND_FAILURES: Readonly<Record<string, string>> = {
  EADDRNOTAVAIL:
    ': no interface of this machine has this address; set host to one of its own, and advertise.host to the one that others see',
  EMFILE: ': this process is out of file descriptors; raise its limit (ulimit -n)',
  EACCES: ': this process may not take this port; set port to one above 1023',
  ERR_ACCESS_DENIED: `: ${ALLOW_NET}`,
}

const FIRST_UNPRIVILEGED_PORT = 1024

const RESERVED_PORT =
  ': the system reserves or forbids this port; set port to another one. On Windows, Hyper-V and WSL2 reserve the ranges that "netsh interface ipv4 show excludedportrange protocol=udp" lists'

/** How binding fails on a machine without IPv6, whose hosts file may still list ::1. */
const NO_IPV6: ReadonlySet<string> = new Set(['EADDRNOTAVAIL', 'EAFNOSUPPORT', 'EPROTONOSUPPORT'])

/** The IP addresses of the options `host` and `advertise.host`. */
export interface OwnHosts {
  readonly hosts: readonly [string, ...string[]]
  readonly advertised: readonly [string, ...string[]] | undefined
}

/** Rejects with `ROLLCALL_ADDRESS` if a host cannot be looked up. */
export async function lookUpOwnHosts(
  { host, advertise }: RuntimeOptions,
  surroundings: Surroundings,
  signal: AbortSignal,
): Promise<OwnHosts> {
  const hosts = await hostAddresses(surroundings, host, 'host', signal)
  if (advertise.host === undefined) return { hosts, advertised: undefined }
  return { hosts, advertised: await hostAddresses(surroundings, advertise.host, 'advertise.host', signal) }
}

/**
 * Binds the socket, and finds the address that others are told. Rejects with `ROLLCALL_ADDRESS` if the port is taken, or
 * an address is not this machine's or of no use to others.
 */
export async function bind(
  options: RuntimeOptions,
  surroundings: Surroundings,
  { hosts, advertised }: OwnHosts,
  handlers: TransportHandlers,
): Promise<{ readonly transport: Transport; readonly address: Address }> {
  const { advertise, unref } = options
  const open: Open = (host, port) =>
    surroundings.bind({ host, port, unref }, handlers).catch((cause: unknown) => {
      throw bindError({ host, port }, cause, options)
    })
  const preferred = preferredAddress(hosts, options)
  const other = hosts.every(isLoopback) ? hosts.find((host) => familyOf(host) !== familyOf(preferred)) : undefined
  const transport = await (other === undefined
    ? open(preferred, options.port)
    : openLoopback(open, preferred, other, options.port))
  try {
    const host =
      advertised === undefined
        ? likeliestHost(surroundings, transport.bound)
        : advertisedAddress(advertised, transport.bound, options)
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

type Open = (host: string, port: number) => Promise<Transport>

/** For a loopback name with both families. IPv6 is used only as far as the machine has it. */
async function openLoopback(open: Open, preferred: string, other: string, port: number): Promise<Transport> {
  if (familyOf(preferred) === 'IPv6') {
    return open(preferred, port).catch((error: unknown) =>
      lacksIpv6(error) ? open(other, port) : Promise.reject(error),
    )
  }
  const ipv4 = await open(preferred, port)
  try {
    return new LoopbackPair(ipv4, await open(other, ipv4.bound.port))
  } catch (error) {
    // Whoever has a fixed port there would get half of what is sent to the name, and may be this member's predecessor.
    if (port === 0 || !isPortTaken(error)) return ipv4
    await ipv4.close()
    throw error
  }
}

function bindError({ host, port }: Address, cause: unknown, options: RuntimeOptions): RollcallError {
  const reason = reasonOf(cause)
  const isReserved = reason === 'EACCES' && port >= FIRST_UNPRIVILEGED_PORT
  const usual = reason === 'EADDRINUSE' ? takenPortRemedy(options) : (BIND_FAILURES[reason] ?? '')
  const message = `${host} port ${port} cannot be bound (${reason})${isReserved ? RESERVED_PORT : usual}`
  return new RollcallError('ROLLCALL_ADDRESS', message, { cause })
}

function takenPortRemedy(options: RuntimeOptions): string {
  const choice = mayBeSeed(options)
    ? '. For several workers on one machine, as under node:cluster, use discover in place of port and seeds'
    : ', or to 0 for any free port'
  const reload = 'If that process is about to exit, as in a reload, set or raise waitForPredecessorMs in start()'
  return `: another process has this port; end it, or set port to another one${choice}. ${reload}`
}

/** Others may look for this member at its port, unless its own seeds show that seeds have another. */
function mayBeSeed({ seeds, discover, observe, advertise, port }: RuntimeOptions): boolean {
  if (observe) return false
  if (seeds === 'dynamic') return true
  if (seeds.length === 0) return discover === undefined
  return seeds.some((seed) => seed.isSrv === true || lacksPort(seed) || seed.port === (advertise.port ?? port))
}

function lacksIpv6(error: unknown): boolean {
  return error instanceof RollcallError && NO_IPV6.has(reasonOf(error.cause))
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

async function hostAddresses(
  surroundings: Surroundings,
  host: string,
  option: string,
  signal: AbortSignal,
): Promise<readonly [string, ...string[]]> {
  const [first, ...others] = await surroundings.resolve(host, signal).catch((cause: unknown) => {
    const message = withNetAdvice(`${option}: ${host} cannot be looked up (${reasonOf(cause)})`)
    throw new RollcallError('ROLLCALL_ADDRESS', message, { cause: lookupCause(cause, host) })
  })
  if (first === undefined) throw new RollcallError('ROLLCALL_ADDRESS', `${option}: ${host} has no address`)
  return [first, ...others]
}

/** Warnings about datagrams that the system refuses. Their text holds on every platform, so simulated runs are the same on all. */
import { reasonOf, RollcallError } from '../errors.ts'
import { type Address, addressText } from '../protocol/types.ts'
import type { Transport } from './surroundings.ts'
import { ALLOW_NET } from './net-permission.ts'

const BLACKHOLE =
  'this machine may have a blackhole route there, as for a deleted pod; check the address and the routes'

/** Key: the system's code. What is behind it, as far as that is known. */
const SEND_FAILURES: Readonly<Record<string, string>> = {
  EPERM: 'a local firewall blocks it; allow outbound UDP',
  EACCES: 'a local firewall blocks it, or it is a broadcast address; check both',
  ENETUNREACH: 'this machine has no route there; check the address and the routes',
  EHOSTUNREACH:
    'this machine has no route there, or macOS denies access to the local network; check the address and the routes, and on macOS the Local Network permission of the program, terminal or editor',
  EINVAL: `the address that this member is bound to cannot reach it; leave out the option host if that is a loopback address, or may change. Without keys, also set sealing: "accept". Otherwise ${BLACKHOLE}`,
  EMSGSIZE: 'they are too large for the network interface; check its MTU and the option mtu',
  ENOBUFS: 'the send buffer is full; send less',
  ERR_ACCESS_DENIED: ALLOW_NET,
}

const IPV6_ONLY =
  'on this system a socket bound to "::" has no IPv4; set host to "0.0.0.0", or the sysctl net.ipv6.bindv6only (Linux) or net.inet6.ip6.v6only (FreeBSD) to 0'

/** The likely cause of a failed send and its remedy, if one is known. */
export function sendAdvice(reason: string): string | undefined {
  return SEND_FAILURES[reason]
}

function adviceFor(to: Address, reason: string, bound: Transport['bound'] | undefined): string | undefined {
  // Such a socket reports IPv4 destinations as if their route were missing.
  if (bound?.ipv6Only && !to.host.includes(':')) return IPV6_ONLY
  const isWildcard = bound?.host === '0.0.0.0' || bound?.host === '::'
  return reason === 'EINVAL' && isWildcard ? BLACKHOLE : sendAdvice(reason)
}

export function sendWarning(to: Address, cause: unknown, bound?: Transport['bound']): RollcallError {
  const reason = reasonOf(cause)
  const advice = adviceFor(to, reason, bound)
  const why = advice === undefined ? '' : `: ${advice}`
  return new RollcallError('ROLLCALL_SEND', `datagrams to ${addressText(to)} cannot be sent (${reason})${why}`, {
    cause,
  })
}

/** For a member that advertises an IPv4 address. If it is the first seed, it has no failed send to learn this from. */
export function ipv6OnlyWarning(own: Address): RollcallError {
  return new RollcallError('ROLLCALL_ADDRESS', `this member cannot be reached at ${addressText(own)}: ${IPV6_ONLY}`)
}

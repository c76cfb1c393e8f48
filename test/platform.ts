/** What the operating system offers, for tests that cannot run without it. */
import { networkInterfaces } from 'node:os'

export const HAS_IPV6 = Object.values(networkInterfaces())
  .flat()
  .some((info) => info?.address === '::1')

/** On Windows, libuv discards the ICMP port unreachable errors of UDP sockets. */
export const REPORTS_CLOSED_PORTS = process.platform !== 'win32'

/** On Windows, `kill()` terminates a process without running its signal handlers. */
export const HAS_SIGNALS = process.platform !== 'win32'

/** Windows has no permission bits, and lets only privileged users create symbolic links. */
export const HAS_POSIX_FILES = process.platform !== 'win32'

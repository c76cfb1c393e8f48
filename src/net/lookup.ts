/**
 * Makes a socket bind and send within the call, so that datagrams leave in order, and before a `close` or an exit.
 *
 * Node passes each host to the socket's `lookup`, and goes on when that calls back. From version 27 it skips `lookup` for an IP
 * address, and waits a tick instead. There the address gets a mark, which makes it a name that `lookup` must see.
 */
import { isIP } from 'node:net'

/** No DNS query can be formed for a name that begins with a dot, even if a runtime should ignore `lookup`. */
const MARK = '.'

/** The first bind shows this. Where it holds, tools that trace `send` see plain addresses. */
let looksUpAddresses = false

/** The `lookup` function for sockets. Their hosts are IP addresses already, and sends to anything else fail. */
export function takeAsIs(
  host: string,
  _options: unknown,
  found: (error: null, address: string, family: number) => void,
): void {
  looksUpAddresses ||= isIP(host) !== 0
  found(null, host.startsWith(MARK) ? host.slice(MARK.length) : host, host.includes(':') ? 6 : 4)
}

/** The host to give such a socket for an IP address, if the call must not wait for a tick. */
export function immediateHost(address: string): string {
  return looksUpAddresses ? address : MARK + address
}

/** Node repeats the host in the error of a send. */
export function withoutMark(error: Error & { address?: string }): Error {
  const marked = error.address
  if (marked?.startsWith(MARK) !== true) return error
  const address = marked.slice(MARK.length)
  return Object.assign(error, { address, message: error.message.replace(marked, address) })
}

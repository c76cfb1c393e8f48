/**
 * Notices that the service closes a TCP server. Node has no event for that, and its channel `net.server.socket` misses the
 * connections from before a subscription. So the public method is wrapped, from a signal on. The servers of `node:http`,
 * `node:https`, `node:tls` and `node:http2` all end in it.
 */
import { Server } from 'node:net'

/** The servers of this process. */
export const SERVERS: { readonly onServerClose: typeof onServerClose } = { onServerClose }

/** Calls `listener` just before each of them stops listening. */
function onServerClose(listener: (server: object) => void): void {
  const original: Server['close'] = Reflect.get(Server.prototype, 'close')
  Reflect.set(Server.prototype, 'close', function close(this: Server, ...args: Parameters<Server['close']>) {
    if (this.listening) listener(this)
    return original.apply(this, args)
  })
}

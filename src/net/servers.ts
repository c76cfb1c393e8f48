/**
 * Notices that the service closes a TCP server. Node has no event for that, so public methods are wrapped during a shutdown.
 * The servers of `node:http`, `node:https`, `node:tls` and `node:http2` all end in `net.Server`, except under Bun.
 */
import { Server } from 'node:net'
import type { ProcessServers, ServerCloseListener } from '../runtime/surroundings.ts'
import { closeIdleConnections, followClose } from './closed-server.ts'
import { wrapMethod } from './wrap.ts'

/** The servers of this process. */
export const SERVERS: ProcessServers = { onServerClose }

function onServerClose(listener: ServerCloseListener): () => void {
  // Not imported, so that a member's start does not load them.
  const httpServers = (['node:http', 'node:https'] as const).map(
    (name) => process.getBuiltinModule(name).Server.prototype,
  )
  const roots: Server[] = [Server.prototype, ...httpServers.filter((prototype) => !(prototype instanceof Server))]
  const restores = [
    ...roots.map((prototype) =>
      wrapMethod(prototype, 'close', (server, _, proceed) => {
        if (server.listening) followClose(server, listener)
        return proceed()
      }),
    ),
    ...httpServers.map((prototype) =>
      wrapMethod(prototype, 'closeIdleConnections', (server, _, proceed) => closeIdleConnections(server, proceed)),
    ),
  ]
  return () => {
    for (const restore of restores) restore()
  }
}

/**
 * Lets a closed server finish its replies, and then ends its connections. The simulator's programs use this too.
 *
 * Node has no public list of a server's connections, and its channels miss what began before a subscription. So this reads the
 * list that `closeAllConnections()` uses. Bun and Deno lack it, and keep their own behaviour for the open requests.
 */
import type { IncomingMessage, Server as HttpServer, ServerResponse } from 'node:http'
import type { Server, Socket } from 'node:net'
import { addressText } from '../protocol/types.ts'
import type { ServerCloseListener } from '../surroundings.ts'

/** For a connection whose reply has already promised keep-alive. A busy client sends another request by then. */
const KEEP_ALIVE_MS = 100

/** The parser of an HTTP/1 connection. */
interface Connection {
  /** Its latest request. */
  readonly incoming: IncomingMessage | null
  /** `_httpMessage` is its current reply, until the system has taken all of that. */
  readonly socket: Socket & { readonly _httpMessage?: ServerResponse | null }
}

interface Connections {
  all(): readonly Connection[]
  /** Those that are not receiving a request. */
  idle(): readonly Connection[]
}

/** Call it just before the server stops listening. */
export function followClose(server: Server, listener: ServerCloseListener): void {
  const onEnd = listener(addressOf(server))
  const restore = speaksHttp1(server) ? endKeepAlive(server) : undefined
  const onDone = (): void => {
    for (const event of ['close', 'listening']) server.off(event, onDone)
    restore?.()
    onEnd()
  }
  for (const event of ['close', 'listening']) server.prependListener(event, onDone)
}

/** In place of Node's method, which `close()` calls. That one also cuts a reply that has ended, but is still being sent. */
export function closeIdleConnections(server: Server, original: () => unknown): void {
  const connections = connectionsOf(server)
  if (connections === undefined) return void original()
  for (const { socket } of connections.idle()) if (!socket._httpMessage) socket.destroy()
}

function addressOf(server: Server): string {
  const bound = server.address() ?? 'an unknown address'
  return typeof bound === 'string' ? bound : addressText({ host: bound.address, port: bound.port })
}

function speaksHttp1(server: Server): server is HttpServer {
  return Reflect.get(server, 'keepAliveTimeout') !== undefined
}

function connectionsOf(server: Server): Connections | undefined {
  const key = Object.getOwnPropertySymbols(server).find(({ description }) => description === 'http.server.connections')
  const list: Partial<Connections> | undefined = key && Reflect.get(server, key)
  // Deno keeps something else under that key.
  return list?.all && list.idle ? (list as Connections) : undefined
}

/** close() ends only the connections that are idle at that moment. This ends the others, and returns how to take that back. */
function endKeepAlive(server: HttpServer): () => void {
  const { keepAliveTimeout, keepAliveTimeoutBuffer } = server
  Object.assign(server, { keepAliveTimeout: KEEP_ALIVE_MS, keepAliveTimeoutBuffer: 0 })
  for (const { incoming, socket } of connectionsOf(server)?.all() ?? []) {
    const response = socket._httpMessage
    // The replies to pipelined requests may wait behind this one.
    if (response?.req === incoming) closeAfterReply(incoming, response)
  }
  server.prependListener('request', closeAfterReply)
  return () => {
    Object.assign(server, { keepAliveTimeout, keepAliveTimeoutBuffer })
    server.off('request', closeAfterReply)
  }
}

function closeAfterReply(request: IncomingMessage, response: ServerResponse): void {
  if (request.httpVersionMajor !== 1 || response.headersSent) return
  response.shouldKeepAlive = false
  // Only to replace one, since a first header changes how writeHead() reads a list.
  if (response.hasHeader('connection')) response.setHeader('connection', 'close')
}

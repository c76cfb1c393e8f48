/**
 * Lets a closed server finish its replies and uploads, and then ends its connections. The simulator's programs use this too.
 *
 * Node has no public list of a server's connections, and its channels miss what began before a subscription. So this reads the
 * list that `closeAllConnections()` uses. Bun and Deno lack it, and keep their own behaviour for the open requests.
 */
import type { IncomingMessage, Server as HttpServer, ServerResponse } from 'node:http'
import type { Server, Socket } from 'node:net'
import { addressText } from '../protocol/types.ts'
import type { ServerCloseListener } from '../runtime/surroundings.ts'
import { wrapMethod } from './wrap.ts'

/** For a connection whose reply has already promised keep-alive. A busy client sends another request by then. */
const KEEP_ALIVE_MS = 100

/** The parser of an HTTP/1 connection. */
interface Connection {
  /** Its latest request. */
  readonly incoming: IncomingMessage | null
  readonly socket: HttpSocket
}

interface HttpSocket extends Socket {
  /** Its current reply, until the system has taken all of that. */
  readonly _httpMessage?: ServerResponse | null
  /** Null once it has closed, or was upgraded to another protocol. */
  readonly parser?: Connection | null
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
  const connections = connectionsOf(server)
  for (const { incoming, socket } of connections?.all() ?? []) {
    const response = socket._httpMessage
    if (incoming?.complete === false) followOpenUpload(incoming, socket)
    // The replies to pipelined requests may wait behind this one.
    else if (response?.req === incoming) closeAfterReply(incoming, response)
  }
  const onRequest = (request: IncomingMessage, response: ServerResponse): void => {
    // Even for an upload, or a busy client would keep its connection for ever.
    closeAfterReply(request, response)
    if (connections !== undefined && request.httpVersionMajor === 1) keepAfterReply(request, response, request.socket)
  }
  server.prependListener('request', onRequest)
  return () => {
    Object.assign(server, { keepAliveTimeout, keepAliveTimeoutBuffer })
    server.off('request', onRequest)
  }
}

function closeAfterReply(request: IncomingMessage, response: ServerResponse): void {
  if (request.httpVersionMajor !== 1 || response.headersSent) return
  response.shouldKeepAlive = false
  // Only to replace one, since a first header changes how writeHead() reads a list.
  if (response.hasHeader('connection')) response.setHeader('connection', 'close')
}

/** For a request that is still arriving when the server closes. */
function followOpenUpload(request: IncomingMessage, socket: HttpSocket): void {
  const response = socket._httpMessage
  if (!response) return endAfterUpload(request, socket, false)
  // Its reply waits behind that of a pipelined request.
  if (response.req !== request) return void response.once('finish', () => followOpenUpload(request, socket))
  keepAfterReply(request, response, socket)
  // A client stops its upload at a reply that says "close".
  wrapMethod(response, 'writeHead', (_response, _args, proceed) => {
    if (request.complete) closeAfterReply(request, response)
    return proceed()
  })
}

/** A handler may reply early, and go on reading. A request loses its `socket` if a loop over it ends early. */
function keepAfterReply(request: IncomingMessage, response: ServerResponse, socket: HttpSocket): void {
  // Node's own listener runs between these two. It ends the connection if `_last` is set, or else starts its idle timer.
  response.prependOnceListener('finish', () => {
    if (!request.complete && isBeingRead(request)) Object.assign(response, { _last: false })
  })
  response.once('finish', () => {
    if (!request.complete) endAfterUpload(request, socket, response.statusCode >= 300)
  })
}

/** The reply has been sent. This replaces the idle timer, which a pause in the upload would fire, and an unread upload would not. */
function endAfterUpload(request: IncomingMessage, socket: HttpSocket, isRefused: boolean): void {
  socket.setTimeout(0)
  const timer = setTimeout(() => {
    const { parser } = socket
    // A later request has its own ending.
    if (!parser || (parser.incoming ?? request) !== request) return
    // Only the reply tells a reader that has stopped from one that is slow.
    if (isBeingRead(request) && !(isRefused && isPausedByHand(request))) timer.refresh()
    else socket.destroy()
  }, KEEP_ALIVE_MS).unref()
  for (const event of ['pause', 'end']) request.on(event, () => timer.refresh())
}

function isBeingRead(request: IncomingMessage): boolean {
  if (!request.readable) return false
  // Between two calls of read(), a handler may have no listener. The stream is then neither flowing nor paused.
  const isReadByHand = request.readableDidRead && request.readableFlowing === null
  return isReadByHand || request.listenerCount('data') + request.listenerCount('readable') > 0
}

/** `Readable.toWeb()` does that too. A pipe or a loop also pauses its stream, but goes on by itself. */
function isPausedByHand(request: IncomingMessage): boolean {
  const { pipes }: { readonly pipes: readonly unknown[] } = Reflect.get(request, '_readableState')
  return request.isPaused() && pipes.length + request.listenerCount('readable') === 0
}

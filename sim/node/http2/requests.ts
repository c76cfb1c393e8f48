/** Lists the requests of HTTP/2 clients in reports and failure messages. Headers are compressed on the wire, so it follows the streams. */
import type http2 from 'node:http2'
import { replace, type SimulatedNode } from '../answers.ts'
import { CLOSED, GIVEN_UP, openRequest } from '../web/requests.ts'

/** By code. */
const GRPC_STATUSES =
  `OK CANCELLED UNKNOWN INVALID_ARGUMENT DEADLINE_EXCEEDED NOT_FOUND ALREADY_EXISTS PERMISSION_DENIED
  RESOURCE_EXHAUSTED FAILED_PRECONDITION ABORTED OUT_OF_RANGE UNIMPLEMENTED INTERNAL UNAVAILABLE DATA_LOSS
  UNAUTHENTICATED`.split(/\s+/)

/** Adds no listeners, which programs can see and remove. */
export function watchRequest(node: SimulatedNode, stream: http2.ClientHttp2Stream): void {
  const request = openRequest(node, describe(stream.sentHeaders as http2.IncomingHttpHeaders))
  const { session } = stream
  let status: number | undefined
  let grpcStatus = 0

  function onHeaders(headers: http2.IncomingHttpHeaders): void {
    status ??= Number(headers[':status'])
    grpcStatus = Number(headers['grpc-status'] ?? 0)
    request.answered(status, false)
  }

  function onEnd(): void {
    const problem = grpcStatus === 0 ? undefined : `gRPC status ${GRPC_STATUSES[grpcStatus] ?? grpcStatus}`
    if (status !== undefined) request.answered(status, true, problem)
  }

  function reasonToStop(error: unknown): string {
    if (stream.closed) return `stream reset with code ${stream.rstCode}`
    const { cause = error } = Object(error) as Error
    const { code } = Object(cause) as NodeJS.ErrnoException
    if (session?.destroyed !== false) return code ?? CLOSED
    return session.socket.destroyed ? CLOSED : GIVEN_UP
  }

  // Node emits headers in a tick, so the outcome waits behind them.
  observe(stream, 'push', (chunk) => {
    if (chunk === null && !stream.closed && !stream.destroyed) process.nextTick(onEnd)
  })
  for (const method of ['close', 'destroy']) {
    observe(stream, method, (error) => process.nextTick((why: string) => request.failed(why), reasonToStop(error)))
  }
  observe(stream, 'emit', (event, headers) => {
    if (event === 'response' || event === 'trailers') onHeaders(headers as http2.IncomingHttpHeaders)
  })
}

function describe(headers: http2.IncomingHttpHeaders): string {
  const { ':method': method, ':scheme': scheme, ':authority': authority = headers.host, ':path': path } = headers
  if (scheme === undefined) return `${method} ${authority}`
  return `${method} ${scheme}://${String(authority).replace(scheme === 'https' ? /:443$/ : /:80$/, '')}${path}`
}

function observe(holder: object, method: string, before: (...given: unknown[]) => void): void {
  replace(holder, method, (original, self, given) => {
    before(...given)
    return Reflect.apply(original, self, given)
  })
}

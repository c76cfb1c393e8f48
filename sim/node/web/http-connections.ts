/**
 * An HTTP server tracks its connections in a native list, which measures `headersTimeout` and `requestTimeout` on the real clock and
 * orders idle connections by memory address. On simulated hosts the list uses the host's clock and the order of arrival.
 */
import type http from 'node:http'
import type net from 'node:net'
import tls from 'node:tls'
import { runHandler } from '../../service/owner.ts'
import type { SimulatedNode } from '../answers.ts'
import { SLOW_REQUESTS } from '../private-parts.ts'
import { privateState } from '../private-state.ts'

interface Parser {
  readonly constructor: { readonly kOnMessageBegin: number }
  readonly incoming: http.IncomingMessage | null
}

interface ConnectionsList {
  all(): Parser[]
  idle(): Parser[]
  /** Those that have not received their whole request. */
  active(): Parser[]
  expired(headersTimeout: number, requestTimeout: number): Parser[]
}

interface Connection {
  readonly order: number
  /** When its current request began; undefined once that has been reported as expired. */
  startedMs: number | undefined
}

/** Call before the server listens. Later calls do nothing. */
export function trackConnections(node: SimulatedNode, server: http.Server): void {
  const setUp = server.listeners('listening').find(({ name }) => name === SLOW_REQUESTS) as (() => void) | undefined
  if (setUp === undefined) return
  server.removeListener('listening', setUp)
  runHandler(() => setUp.call(server))
  const realTimer = privateState(server, 'http.server.connectionsCheckingInterval') as NodeJS.Timeout
  const check = Reflect.get(realTimer, '_onTimeout') as () => void
  clearInterval(realTimer)
  patchList(node, server)

  let timer: NodeJS.Timeout | undefined
  server.prependListener('listening', () => {
    const intervalMs = Reflect.get(server, 'connectionsCheckingInterval') as number
    clearInterval(timer)
    timer = setInterval(() => (server.listening ? check() : clearInterval(timer)), intervalMs).unref()
  })
}

function patchList({ host }: SimulatedNode, server: http.Server): void {
  const list = privateState(server, 'http.server.connections') as ConnectionsList
  const connections = new WeakMap<Parser, Connection>()
  let accepted = 0
  server.on(server instanceof tls.Server ? 'secureConnection' : 'connection', (socket: net.Socket) => {
    const parser = Reflect.get(socket, 'parser') as Parser | null | undefined
    if (parser === null || parser === undefined) return
    const connection: Connection = { order: ++accepted, startedMs: host.process.now() }
    connections.set(parser, connection)
    Reflect.set(parser, parser.constructor.kOnMessageBegin, () => {
      connection.startedMs = host.process.now()
    })
  })

  const orderOf = (parser: Parser): number => connections.get(parser)?.order ?? 0
  for (const name of ['all', 'idle', 'active'] as const) {
    const unordered = list[name].bind(list)
    list[name] = () => unordered().sort((one, other) => orderOf(one) - orderOf(other))
  }

  list.expired = (headersTimeout, requestTimeout) => {
    // Node swaps the limits if the one for headers is the longer.
    const isSwapped = requestTimeout > 0 && headersTimeout > requestTimeout
    const [headersMs, requestMs] = isSwapped ? [requestTimeout, headersTimeout] : [headersTimeout, requestTimeout]
    const expired: Parser[] = []
    for (const parser of list.active()) {
      const connection = connections.get(parser)
      const hasHeaders = parser.incoming?.complete === false
      const limitMs = (hasHeaders ? requestMs : headersMs || requestMs) || Infinity
      if (connection?.startedMs === undefined || host.process.now() - connection.startedMs <= limitMs) continue
      connection.startedMs = undefined
      expired.push(parser)
    }
    return expired
  }
}

/**
 * HTTP of simulated hosts is Node's own. Only what it shares between all that runs in one program is kept apart, and what it measures on
 * real clocks is measured on those of the host.
 */
import http from 'node:http'
import http2 from 'node:http2'
import https from 'node:https'
import tls from 'node:tls'
import { answer, type SimulatedNode } from '../answers.ts'
import { trackConnections } from './http-connections.ts'
import { privateState } from '../private-state.ts'

export function answerHttp(): void {
  // An agent keeps connections under a name: a process must not find those of another.
  answer(http.Agent.prototype, 'getName', (node, given, _, original) => `${String(original(...given))}${suffixOf(node)}`)
  // Node would add the Date header here, from the real clock. `setHeader` is no substitute: it changes how `writeHead` treats lists.
  answer<http.OutgoingMessage, unknown[]>(http.OutgoingMessage.prototype, '_storeHeader', (node, [firstLine, headers, ...others], message, original) => {
    return original(firstLine, message.sendDate ? withDate(node, flatHeaders(message, headers)) : headers, ...others)
  })
  answer<http.Server, unknown[]>(http.Server.prototype, 'listen', (node, given, server, original) => {
    trackConnections(node, server)
    return original(...given)
  })
  for (const [holder, names, what] of REFUSED) for (const name of names) answer(holder, name, ({ host }) => host.refuse(what))
}

const REFUSED: readonly (readonly [holder: object, names: readonly string[], what: string])[] = [
  [tls, ['connect', 'createServer'], 'TLS'],
  [https, ['createServer'], 'TLS'],
  [http2, ['connect', 'createServer', 'createSecureServer'], 'HTTP/2'],
]

function suffixOf({ name, life }: SimulatedNode): string {
  return `:${name}:${life}`
}

/** What reads a socket's messages. Node keeps it, and all that it leads to, until it is closed. */
interface Parsed {
  readonly parser?: { close?(): void } | null
}

/** Forgets the connections that an ended process has left open: in Node's own agent, and with those who read them. */
export function forgetConnections(node: SimulatedNode): void {
  for (const socket of node.sockets) (socket as Parsed).parser?.close?.()
  node.sockets.clear()
  const { sockets, freeSockets, requests } = http.globalAgent
  for (const held of [sockets, freeSockets, requests]) {
    for (const name of Object.keys(held)) if (name.endsWith(suffixOf(node))) Reflect.deleteProperty(held, name)
  }
}

/** Names and values in turn, from any of the forms in which Node passes headers. */
function flatHeaders(message: http.OutgoingMessage, headers: unknown): readonly unknown[] {
  if (Array.isArray(headers)) return Array.isArray(headers[0]) ? headers.flatMap(([name, value]: unknown[]) => [name, value]) : headers
  const fields = Object(headers) as Record<string, unknown>
  return headers === privateState(message, 'kOutHeaders') ? Object.values(fields).flat() : Object.entries(fields).flat()
}

function withDate(node: SimulatedNode, headers: readonly unknown[]): readonly unknown[] {
  const hasDate = headers.some((name, index) => index % 2 === 0 && String(name).toLowerCase() === 'date')
  return hasDate ? headers : [...headers, 'Date', new Date(node.wallClock()).toUTCString()]
}

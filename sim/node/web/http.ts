/**
 * HTTP of simulated hosts is Node's own. Only what it shares between all that runs in one program is kept apart, and what it measures on
 * real clocks is measured on those of the host.
 */
import http from 'node:http'
import https from 'node:https'
import tls from 'node:tls'
import { closeIdleConnections } from '../../../src/net/closed-server.ts'
import { answer, presentNode, type SimulatedNode } from '../answers.ts'
import { trackConnections } from './http-connections.ts'
import { findSymbol, privateState } from '../private-state.ts'

export function answerHttp(): void {
  for (const { globalAgent } of [http, https]) hideRealProxy(globalAgent)
  // An agent keeps connections under a name: a process must not find those of another.
  answer(
    http.Agent.prototype,
    'getName',
    (node, given, _, original) => `${String(original(...given))}${suffixOf(node)}`,
  )
  // Node would add the Date header here, from the real clock. `setHeader` is no substitute: it changes how `writeHead` treats lists.
  answer<http.OutgoingMessage, unknown[]>(
    http.OutgoingMessage.prototype,
    '_storeHeader',
    (node, [firstLine, headers, ...others], message, original) => {
      return original(firstLine, message.sendDate ? withDate(node, flatHeaders(message, headers)) : headers, ...others)
    },
  )
  for (const { Server } of [http, tls]) {
    answer<http.Server, unknown[]>(Server.prototype, 'listen', (node, given, server, original) => {
      trackConnections(node, server)
      return original(...given)
    })
  }
  // As src/net/servers.ts does in a real process.
  for (const { Server } of [http, https]) {
    answer<http.Server, []>(Server.prototype, 'closeIdleConnections', (node, _, server, original) =>
      node.onServerClose === undefined ? original() : closeIdleConnections(server, original),
    )
  }
}

/** With `NODE_USE_ENV_PROXY` in the test's own environment, Node's agents have the real machine's proxy. */
function hideRealProxy(agent: http.Agent): void {
  const key = findSymbol(agent, 'kProxyConfig')
  const proxy: unknown = key && Reflect.get(agent, key)
  if (key && proxy) Object.defineProperty(agent, key, { get: () => (presentNode() === undefined ? proxy : undefined) })
}

function suffixOf({ name, life }: SimulatedNode): string {
  return `:${name}:${life}`
}

/** Forgets the connections that an ended process has left open in Node's own agents. */
export function forgetConnections(node: SimulatedNode): void {
  node.sockets.clear()
  for (const held of [http, https].flatMap(({ globalAgent: agent }) => [
    agent.sockets,
    agent.freeSockets,
    agent.requests,
  ])) {
    // The agent for HTTPS appends its TLS options to the name.
    for (const name of Object.keys(held ?? {}))
      if (`${name}:`.includes(`${suffixOf(node)}:`)) Reflect.deleteProperty(held, name)
  }
}

/** Names and values in turn, from any of the forms in which Node passes headers. */
function flatHeaders(message: http.OutgoingMessage, headers: unknown): readonly unknown[] {
  if (Array.isArray(headers))
    return Array.isArray(headers[0]) ? headers.flatMap(([name, value]: unknown[]) => [name, value]) : headers
  const fields = Object(headers) as Record<string, unknown>
  return headers === privateState(message, 'kOutHeaders') ? Object.values(fields).flat() : Object.entries(fields).flat()
}

export function withDate(node: SimulatedNode, headers: readonly unknown[]): readonly unknown[] {
  const hasDate = headers.some((name, index) => index % 2 === 0 && String(name).toLowerCase() === 'date')
  return hasDate ? headers : [...headers, 'Date', new Date(node.wallClock()).toUTCString()]
}

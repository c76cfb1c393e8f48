/** What the TCP programs share. */
import { once } from 'node:events'
import net from 'node:net'

export const host = '127.0.0.1'

/** More than any kernel buffers. */
export const HUGE = 32 * 1024 * 1024

export async function listen(serverOptions = {}, listenOptions = {}) {
  const server = net.createServer(serverOptions).listen({ host, port: 0, ...listenOptions })
  await once(server, 'listening')
  return { server, port: (server.address() as net.AddressInfo).port }
}

export async function freePort() {
  const { server, port } = await listen()
  await once(server.close(), 'close')
  return port
}

/** Both ends of a connection, whose server is closed already. */
export async function pair(serverOptions = {}, clientOptions = {}, listenOptions = {}) {
  const { server, port } = await listen(serverOptions, listenOptions)
  const client = net.connect({ host, port, ...clientOptions })
  const [[peer]] = await Promise.all([once(server, 'connection'), once(client, 'connect')])
  server.close()
  return { client, peer: peer as net.Socket, port }
}

/** A value without what differs between runs: ephemeral ports and stack traces. */
export function stable(value) {
  if (typeof value === 'number' && value > 1023) return 'PORT'
  if (typeof value === 'string') return value.replaceAll(/:\d{4,5}\b/g, ':PORT')
  if (Array.isArray(value)) return value.map(stable)
  if (typeof value !== 'object' || value === null) return value
  const fields = Object.entries(value)
  if (value instanceof Error) fields.push(['message', value.message])
  if (value instanceof AggregateError) fields.push(['errors', value.errors])
  return Object.fromEntries(fields.map(([key, field]) => [key, stable(field)]))
}

const EVENTS = [
  'lookup',
  'connectionAttempt',
  'connectionAttemptFailed',
  'connect',
  'ready',
  'drain',
  'timeout',
  'end',
  'finish',
  'error',
  'close',
]

/** Appends the events of a socket to `log`, and resolves with that once the socket has closed. */
export function events(socket: net.Socket, log: unknown[] = []): Promise<unknown[]> {
  for (const name of EVENTS)
    socket.on(name, (...given) => log.push(given.length === 0 ? name : [name, ...stable(given)]))
  return new Promise((resolve) => socket.once('close', () => resolve(log)))
}

export function destroy(...sockets: net.Socket[]) {
  return Promise.all(sockets.map((socket) => once(socket.destroy(), 'close')))
}

export function thrownBy(call: () => unknown) {
  try {
    call()
    return 'nothing thrown'
  } catch (error) {
    return stable(error)
  }
}

/** Shared by the TLS and HTTP/2 programs. */
import { type EventEmitter, once } from 'node:events'
import type net from 'node:net'
import { host } from './sockets.ts'

/** Only the real run has a certificate. */
export const identity = { key: process.env.TLS_KEY, cert: process.env.TLS_CERT }

/** Runs `use` while a server of any kind listens on loopback. */
export async function listening<Result>(server: net.Server, use: (port: number) => Promise<Result>): Promise<Result> {
  const sockets: net.Socket[] = []
  server.on('connection', (socket) => sockets.push(socket))
  await once(server.listen(0, host), 'listening')
  try {
    return await use((server.address() as net.AddressInfo).port)
  } finally {
    server.close()
    for (const socket of sockets) socket.destroy()
  }
}

/** The named events and the codes of errors, until the emitter closes. */
export function lifeOf(emitter: EventEmitter, ...names: string[]): Promise<string[]> {
  const log: string[] = []
  for (const name of names) emitter.on(name, () => log.push(name))
  emitter.on('error', ({ code }) => log.push(code))
  return new Promise((resolve) => emitter.once('close', () => resolve(log)))
}

/** The body, or the code of the failure. */
export function fetched(url: string, options?: RequestInit): Promise<string> {
  return fetch(url, options)
    .then((response) => response.text())
    .catch(({ cause, name }) => cause?.code ?? name)
}

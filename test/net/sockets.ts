/** Sockets for tests of src/net, and what they were told. */
import { execFileSync } from 'node:child_process'
import { Socket } from 'node:dgram'
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { onTestFinished, vi } from 'vitest'
import { bindSocket } from '../../src/net/socket.ts'
import type { Address } from '../../src/protocol/types.ts'
import type { Transport, TransportHandlers, TransportTrouble } from '../../src/runtime/surroundings.ts'

/** A socket that is closed at the end of the test. */
export async function bound(handlers: TransportHandlers, host: string = '127.0.0.1', port: number = 0): Promise<Transport> {
  const transport = await bindSocket({ host, port, unref: false }, handlers)
  onTestFinished(() => transport.close())
  return transport
}

/** The sockets of Node underneath those that are bound from now on, to make happen what no test can bring about. */
export function socketsBoundFromNowOn(): readonly Socket[] {
  const spy = vi.spyOn(Socket.prototype, 'setRecvBufferSize')
  onTestFinished(() => spy.mockRestore())
  return spy.mock.contexts as Socket[]
}

/**
 * Returns a function that counts the sockets that were created since this call and have not closed. Node's list of handles
 * would not do: on Windows a closed socket stays in it for an unknown number of turns.
 */
export function countingSockets(): () => Promise<number> {
  let open = 0
  const created = (message: unknown): void => {
    open++
    void (message as { socket: Socket }).socket.once('close', () => open--)
  }
  subscribe('udp.socket', created)
  onTestFinished(() => void unsubscribe('udp.socket', created))
  return () => new Promise((resolve) => setImmediate(() => resolve(open)))
}

export interface Datagram {
  readonly from: Address
  readonly bytes: Uint8Array
}

/** What a socket under test was told, and a way to wait for it that is not a length of time. */
export class Inbox implements TransportHandlers {
  readonly datagrams: Datagram[] = []
  readonly troubles: TransportTrouble[] = []
  #awaited: (() => void)[] = []

  datagram(from: Address, bytes: Uint8Array): void {
    this.datagrams.push({ from, bytes })
    this.#wake()
  }

  trouble(trouble: TransportTrouble): void {
    this.troubles.push(trouble)
    this.#wake()
  }

  /** Resolves as soon as `test` holds after something came in, or holds already. */
  async until(test: () => boolean): Promise<void> {
    while (!test()) await new Promise<void>((resolve) => this.#awaited.push(resolve))
  }

  #wake(): void {
    const awaited = this.#awaited
    this.#awaited = []
    for (const resolve of awaited) resolve()
  }
}

/** Handlers for a socket of which nothing is expected. */
export const deaf: TransportHandlers = { datagram: () => {}, trouble: () => {} }

export function bytesOf(text: string): Uint8Array {
  return new TextEncoder().encode(text)
}

export function textOf(bytes: Uint8Array | undefined): string {
  return new TextDecoder().decode(bytes)
}

/** Loopback keeps the order, so a batch has arrived once the marker behind it has. Batches keep its queue from overflowing. */
const SENDER = `
  const [port, count] = process.argv.slice(1).map(Number)
  const socket = require('node:dgram').createSocket('udp4')
  let sent = 0
  const sendBatch = () => {
    if (sent === count) return socket.close()
    for (const end = Math.min(count, sent + 100); sent < end; sent++) socket.send('x', port, '127.0.0.1')
    socket.send('marker', socket.address().port, '127.0.0.1')
  }
  socket.on('message', sendBatch).bind(0, '127.0.0.1', sendBatch)`

/**
 * Stalls this process until `count` datagrams have arrived at the receiver, unread. `send()` alone would not do: macOS
 * delivers over loopback some time after the call has returned.
 */
export function stallUntilArrived(receiver: Transport, count: number): void {
  execFileSync(process.execPath, ['--eval', SENDER, `${receiver.bound.port}`, `${count}`], { stdio: 'ignore', timeout: 30_000 })
}

/** Keeps the process from everything else for so long. */
export function block(ms: number): void {
  const until = performance.now() + ms
  while (performance.now() < until) continue
}

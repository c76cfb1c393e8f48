/** Sockets for tests of src/net, and what they were told. */
import { Socket } from 'node:dgram'
import { onTestFinished, vi } from 'vitest'
import { bindSocket } from '../../src/net/socket.ts'
import type { Address } from '../../src/protocol/types.ts'
import type { Transport, TransportHandlers, TransportTrouble } from '../../src/surroundings.ts'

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

/** How many sockets this process holds open, once the loop has let go of those that were closed: at the end of a turn. */
export async function openSockets(): Promise<number> {
  for (let turn = 0; turn < 2; turn++) await new Promise((resolve) => setImmediate(resolve))
  return process.getActiveResourcesInfo().filter((kind) => kind === 'UDPWrap').length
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

/** Keeps the process from everything else for so long. */
export function block(ms: number): void {
  const until = performance.now() + ms
  while (performance.now() < until) continue
}

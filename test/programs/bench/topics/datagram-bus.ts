/**
 * A baseline for topics on a 1,500-byte path: lines of text in full datagrams over `node:dgram`, each encrypted for each
 * subscriber. Nothing is resent or reordered; a window keeps the receive buffers from overflowing.
 */
import { createSocket } from 'node:dgram'
import { once } from 'node:events'
import { Nonces, open, seal } from '../../../../src/wire/cipher.ts'
import { HEADER_BYTES, PLAIN_LIMIT } from '../../../../src/wire/limits.ts'
import type { Bus, Peers } from './bus.ts'

const HOST = '127.0.0.1'
const PAYLOAD_BYTES = PLAIN_LIMIT - HEADER_BYTES
/** In datagrams. It fits Linux's default receive buffer. */
const WINDOW = 64
const ACKNOWLEDGE_EVERY = 16

export async function openDatagrams({ key, seeds }: Peers): Promise<Bus> {
  // The default look-up defers every send by a tick.
  const socket = createSocket({ type: 'udp4', lookup: (host, _, done) => done(null, host, 4) })
  const listening = once(socket, 'listening')
  socket.bind(0, HOST)
  await listening
  const secret = Buffer.from(key, 'hex')
  const nonces = new Nonces({ uint32: () => Math.floor(Math.random() * 2 ** 32) })
  const plain = Buffer.alloc(PLAIN_LIMIT)

  function send(text: string, port: number): void {
    const datagram = plain.subarray(0, HEADER_BYTES + plain.write(text, HEADER_BYTES, 'latin1'))
    socket.send(seal(secret, nonces.next(secret, datagram), datagram), port, HOST)
  }

  function receive(handler: (text: string, port: number) => void): void {
    socket.on('message', (datagram, { port }) => handler((open(secret, datagram) as Buffer).toString('latin1'), port))
  }

  /** By subscriber's port: how many datagrams it has received. */
  const acknowledged = new Map<number, number>()
  let onAcknowledged = (): void => {}
  let sent = 0
  let unsent = ''

  function sendToAll(text: string): void {
    for (const port of acknowledged.keys()) send(text, port)
    sent++
  }

  function flush(): void {
    if (unsent !== '') sendToAll(unsent)
    unsent = ''
  }

  async function publishMany(count: number, next: () => string): Promise<void> {
    let text = unsent
    unsent = ''
    for (let index = 0; index < count; index++) {
      for (text += `${next()}\n`; text.length >= PAYLOAD_BYTES; text = text.slice(PAYLOAD_BYTES)) {
        while (sent - Math.min(...acknowledged.values()) >= WINDOW) {
          await new Promise<void>((resolve) => (onAcknowledged = resolve))
        }
        sendToAll(text.slice(0, PAYLOAD_BYTES))
      }
    }
    // A batch that follows at once fills the last datagram.
    unsent = text
    setImmediate(flush)
  }

  function subscribe(handler: (message: string) => void): void {
    const publisher = Number(seeds[0]?.split(':')[1])
    let received = 0
    let partial = ''
    receive((text) => {
      const lines = text.split('\n')
      lines[0] = partial + lines[0]
      partial = lines.pop() as string
      for (const line of lines) handler(line)
      if (++received % ACKNOWLEDGE_EVERY === 0) send(`${received}`, publisher)
    })
    send('0', publisher)
  }

  if (seeds.length === 0) {
    receive((count, port) => {
      acknowledged.set(port, Number(count))
      onAcknowledged()
    })
  }
  return {
    address: `${HOST}:${socket.address().port}`,
    subscribe,
    publish: (message) => publishMany(1, () => message),
    publishMany,
  }
}

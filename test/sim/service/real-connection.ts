import { once } from 'node:events'
import net from 'node:net'
import { onTestFinished } from 'vitest'

/** A client that is still connecting to a real server on loopback, and the server's end. Both close with the test. */
export async function connect(): Promise<{ client: net.Socket; accepted: Promise<net.Socket> }> {
  const server = net.createServer((socket) => socket.on('error', () => {}).resume()).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const client = net.connect((server.address() as net.AddressInfo).port, '127.0.0.1')
  onTestFinished(() => void server.close(void client.destroy()))
  return { client, accepted: new Promise((resolve) => server.once('connection', resolve)) }
}

import { once } from 'node:events'
import { connect } from 'node:net'
import { expect, onTestFinished } from 'vitest'

const REQUEST = [
  'GET /socket.io/?EIO=4&transport=websocket HTTP/1.1',
  'Host: chat',
  'Connection: Upgrade',
  'Upgrade: websocket',
  'Sec-WebSocket-Version: 13',
  `Sec-WebSocket-Key: ${Buffer.alloc(16).toString('base64')}`,
]

/** A client of Socket.IO that answers nothing after its upgrade, as a phone in a tunnel does. */
export async function openSilentWebSocket(port) {
  const client = connect({ port, host: '127.0.0.1', allowHalfOpen: true }).on('error', () => {})
  onTestFinished(() => void client.destroy())
  client.write(`${REQUEST.join('\r\n')}\r\n\r\n`)
  expect(String(await once(client, 'data'))).toMatch(/^HTTP\/1.1 101/)
}

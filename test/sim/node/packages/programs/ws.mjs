import assert from 'node:assert/strict'
import { once } from 'node:events'
import { WebSocket, WebSocketServer } from 'ws'
import { exercise, NAME, PEER_URL, PORT } from './exercise.mjs'

const server = new WebSocketServer({ port: PORT, perMessageDeflate: true })
server.on('connection', (socket) => socket.on('message', (data) => socket.send(data)))
await exercise(async () => {
  const socket = new WebSocket(PEER_URL)
  await once(socket, 'open')
  for (const text of [NAME, NAME.repeat(5000)]) {
    socket.send(text)
    assert.equal(String(await once(socket, 'message').then(([data]) => data)), text)
  }
  socket.close()
  return once(socket, 'close')
})

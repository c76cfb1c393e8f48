// Adds items to a shared list, over a WebSocket that reconnects.
const { randomUUID } = require('node:crypto')
const { promisify } = require('node:util')
const ReconnectingWebSocket = require('reconnecting-websocket')
const { Connection } = require(`${process.env.PACKAGE}/lib/client`)

// The wrapper removes its listeners before it aborts a handshake, which ws reports as an error.
class WebSocket extends require('ws') {
  constructor(...args) {
    super(...args)
    this.on('error', () => {})
  }
}

const socket = new ReconnectingWebSocket('ws://server:8080', [], { WebSocket, maxEnqueuedMessages: 0 })
const doc = new Connection(socket).get('lists', 'todo')
doc.subscribe()

exports.doc = doc
exports.save = async () => {
  if (!doc.type) throw new Error('the list is not loaded')
  await promisify(doc.submitOp).call(doc, [{ p: ['items', 0], li: randomUUID() }])
}

// Serves one list, and keeps a copy to compare the clients' copies with.
const JsonStream = require('@teamwork/websocket-json-stream')
const { WebSocketServer } = require('ws')
const ShareDB = require(process.env.PACKAGE)

const backend = new ShareDB({ disableDocAction: true, disableSpaceDelimitedActions: true })
const doc = backend.connect().get('lists', 'todo')
doc.create({ items: [] }, () => doc.subscribe())

new WebSocketServer({ port: 8080 }).on('connection', (socket) => {
  socket.on('error', () => {})
  backend.listen(new JsonStream(socket).on('error', () => {}))
})

exports.doc = doc

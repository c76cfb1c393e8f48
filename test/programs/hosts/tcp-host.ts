/** One end of the conversations of `tcp.ts`, on real sockets. */
import { once } from 'node:events'
import net from 'node:net'
import { converse } from '../../sim/node/tcp/conversation.ts'

const [side, host] = process.argv.slice(2)

async function open(port) {
  if (side === 'client') return net.connect({ host, port, allowHalfOpen: true })
  const server = net.createServer({ allowHalfOpen: true }).listen(port, host, () => process.send({ port }))
  const [socket] = await once(server, 'connection')
  server.close()
  return socket
}

process.on('message', ({ port, conversation }) => {
  void open(port)
    .then((socket) => converse(socket, conversation, side))
    .then((problems) => process.send({ port, problems }))
})
process.on('disconnect', () => process.exit())

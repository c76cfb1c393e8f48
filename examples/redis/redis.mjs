// The backend: js-redis-server, which speaks Redis's protocol and runs Lua in WebAssembly. Its data is in memory.
import { createServer } from 'node:net'
import { Duplex } from 'node:stream'
import {
  attachSession,
  createRedisCommandExecutor,
  RedisServerState,
  SocketConnectionTransport,
} from 'js-redis-server/core'

const state = new RedisServerState({ databaseCount: 16 })
const executor = createRedisCommandExecutor()

// The package's own server stops reading during a blocking command, so the BLPOP of a closed connection would still take the
// next item. This one always reads, and ends the session with its connection.
function serve(socket) {
  const buffered = new Duplex({
    read() {},
    write(reply, _encoding, done) {
      if (socket.writable) socket.write(reply)
      done()
    },
  })
  buffered.destroySoon = () => socket.end()
  const clientAddress = `${socket.remoteAddress}:${socket.remotePort}`
  const transport = new SocketConnectionTransport(buffered)
  const { session } = attachSession(transport, { state, executor, clientAddress, logger: console })

  socket.on('data', (chunk) => buffered.push(chunk))
  socket.on('error', (error) => console.warn(`${clientAddress}: ${error.message}`))
  socket.on('close', () => {
    // The commands that have arrived run first.
    setImmediate(() => {
      transport.close()
      buffered.push(null)
      session.close()
    })
  })
}

createServer({ noDelay: true, keepAlive: true, keepAliveInitialDelay: 300_000 }, serve).listen(6379)

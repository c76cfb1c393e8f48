import { once } from 'node:events'
import net from 'node:net'
import { promisify } from 'node:util'
import { destroy, events, host, listen, pair, stable, thrownBy } from '../sockets.ts'

function tryListen(options) {
  return listen({}, options).then(({ server }) => server.close() && 'listening', stable)
}

export const programs = {
  async 'address before, during and after listening'() {
    const server = net.createServer()
    const before = [server.listening, server.address()]
    await once(server.listen(0, host), 'listening')
    return [before, server.listening, stable(server.address()), server.close().listening, server.address()]
  },

  async 'a port is taken per address, and a failed listen does not free it'() {
    const { server, port } = await listen()
    const seen = [await tryListen({ port }), await tryListen({ port }), await tryListen({ port, host: '::1' })]
    server.close()
    return [seen, await tryListen({ port })]
  },

  async reusePort() {
    const { server, port } = await listen({}, { reusePort: true })
    const seen = [await tryListen({ port, reusePort: true }), await tryListen({ port })]
    server.close()
    return seen
  },

  async 'listening twice, closing twice and listening again'() {
    const { server, port } = await listen()
    const close = () => new Promise((resolve) => server.close(resolve)).then(stable)
    const seen = [
      thrownBy(() => server.listen(0, host)),
      await close(),
      await close(),
      thrownBy(() => server.listen(70_000, host)),
    ]
    await once(server.listen(port, host), 'listening')
    return [seen, await close()]
  },

  async 'close waits for connections, which getConnections counts'() {
    const { server, port } = await listen()
    const count = promisify(server.getConnections.bind(server))
    const client = net.connect(port, host)
    const [peer] = await once(server, 'connection')
    const log: unknown[] = [await count()]
    server.close(() => log.push('server closed'))
    client.end()
    await events(peer, log)
    return [log, await count()]
  },

  async 'maxConnections drops the excess'() {
    const { server, port } = await listen()
    server.maxConnections = 1
    const first = net.connect(port, host)
    const [peer] = await once(server, 'connection')
    const seen = await Promise.all([once(server, 'drop').then(stable), events(net.connect(port, host))])
    server.close()
    await destroy(first, peer)
    return seen
  },

  async 'blockList of a server'() {
    const blockList = new net.BlockList()
    blockList.addAddress(host)
    const { server, port } = await listen({ blockList })
    let accepted = 0
    server.on('connection', () => accepted++)
    await events(net.connect(port, host).end())
    server.close()
    return accepted
  },

  async 'an abort signal closes a server'() {
    const controller = new AbortController()
    const { server, port } = await listen({}, { signal: controller.signal })
    controller.abort()
    return [server.listening, await events(net.connect(port, host))]
  },

  async 'options reach accepted sockets'() {
    const options = {
      highWaterMark: 100,
      pauseOnConnect: true,
      allowHalfOpen: true,
      noDelay: true,
      keepAlive: true,
      keepAliveInitialDelay: 2000,
    }
    const { client, peer } = await pair(options)
    const seen = [
      peer.readableHighWaterMark,
      peer.writableHighWaterMark,
      peer.isPaused(),
      peer.allowHalfOpen,
      peer.unref().ref() === peer,
    ]
    await destroy(client, peer)
    return seen
  },
}

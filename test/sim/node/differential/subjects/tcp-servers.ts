import { once } from 'node:events'
import net from 'node:net'

export const programs = {
  async 'listening follows listen and close'() {
    const server = net.createServer().listen(0, '127.0.0.1')
    await once(server, 'listening')
    return [server.listening, server.close().listening]
  },
}

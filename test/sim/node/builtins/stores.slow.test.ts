/** The store of an `AsyncLocalStorage` on error paths. */
import { expect, it } from 'vitest'
import { answersNode } from '../hosts.ts'
import { expectSameOutput } from '../real-node.ts'

answersNode()

const PRELUDE = `import { AsyncLocalStorage } from 'node:async_hooks'
  import crypto from 'node:crypto'; import dgram from 'node:dgram'; import dns from 'node:dns'; import { once } from 'node:events'
  import fs from 'node:fs'; import http from 'node:http'; import net from 'node:net'; import zlib from 'node:zlib'
  const storage = new AsyncLocalStorage()
  const listening = async (server) => (await once(server.listen(0, '127.0.0.1'), 'listening'), server.address().port)
`

const THROWERS = {
  timeout: 'setTimeout(fail, 1)',
  interval: 'setInterval(function () { clearInterval(this); fail() }, 1)',
  immediate: 'setImmediate(fail)',
  tick: 'process.nextTick(fail)',
  rejection: 'Promise.resolve().then(fail)',
  abort: `AbortSignal.timeout(1).addEventListener('abort', fail)`,
  stat: `fs.stat('.', fail)`,
  write: `fs.writeFile(new URL('written', import.meta.url), 'text', fail)`,
  lookup: `dns.lookup('localhost', fail)`,
  random: 'crypto.randomBytes(8, fail)',
  gzip: `zlib.gzip('text', fail)`,
  connect: `net.connect(greeter, '127.0.0.1', fail)`,
  data: `net.connect(greeter, '127.0.0.1').once('data', fail)`,
  close: `net.connect(greeter, '127.0.0.1').resume().once('close', fail)`,
  accept: `listening(net.createServer(fail)).then((port) => storage.exit(() => net.connect(port, '127.0.0.1')))`,
  response: `http.get({ host: '127.0.0.1', port: web }, fail)`,
  datagram: `dgram.createSocket('udp4', fail).bind(0, '127.0.0.1', function () { this.send('x', this.address().port, '127.0.0.1') })`,
}

it('A listener for uncaught errors sees the store of the callback that threw', async () => {
  const printed = await expectSameOutput({
    'main.mjs': `${PRELUDE}
      const fail = () => { throw new Error('failed') }
      const greeter = await listening(net.createServer((socket) => socket.on('error', () => {}).end('hello')))
      const web = await listening(http.createServer((_, response) => response.end()))
      const throwers = { ${Object.entries(THROWERS)
        .map(([name, source]) => `${name}() { ${source} }`)
        .join(',\n')} }
      process.on('uncaughtExceptionMonitor', () => console.log(storage.getStore()))
      for (const [name, start] of Object.entries(throwers)) {
        storage.run(name, start)
        await new Promise((resolve) => process.once('uncaughtException', () => resolve(console.log(storage.getStore()))))
      }
      process.exit()`,
  })
  expect(printed.trim().split('\n')).toEqual(Object.keys(THROWERS).flatMap((name) => [name, name]))
})

it('An interval goes on after a handled error, and process.exit() in it is no error', async () => {
  const printed = await expectSameOutput({
    'main.mjs': `let ticks = 0, errors = 0
      process.on('uncaughtException', () => errors++).on('exit', (code) => console.log(ticks, errors, code))
      setInterval(() => (++ticks === 3 ? process.exit(0) : JSON.parse('{')), 10)`,
  })
  expect(printed).toBe('3 2 0\n')
})

it.each([
  ['was idle', `await storage.run('first', get, '/good'); await new Promise((resolve) => setTimeout(resolve, 20))`],
  ['was busy', `storage.run('first', get, '/good')`],
])('The error of a reused connection that %s has the store of its own request', async (_, first) => {
  const printed = await expectSameOutput({
    'main.mjs': `${PRELUDE}
      const port = await listening(http.createServer(({ url, socket }, response) => (url === '/bad' ? socket.destroy() : response.end())))
      const agent = new http.Agent({ keepAlive: true, maxSockets: 1 })
      const get = (path) => new Promise((resolve) => {
        http.get({ host: '127.0.0.1', port, path, agent }, (reply) => reply.resume().on('end', resolve))
          .on('error', () => resolve(storage.getStore()))
      })
      ${first}
      console.log(await storage.run('second', get, '/bad'))
      process.exit()`,
  })
  expect(printed).toBe('second\n')
})

it('A plain socket keeps the store in which it was opened', async () => {
  const printed = await expectSameOutput({
    'main.mjs': `${PRELUDE}
      const port = await listening(net.createServer((peer) => peer.pipe(peer)).unref())
      const socket = storage.run('opener', () => net.connect(port, '127.0.0.1'))
      await once(socket, 'connect')
      storage.run('writer', () => socket.end('x').on('data', () => console.log(storage.getStore())))`,
  })
  expect(printed).toBe('opener\n')
})

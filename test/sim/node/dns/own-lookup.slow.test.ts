import dns from 'node:dns'
import { expect, it } from 'vitest'
import { answersNode } from '../hosts.ts'
import { deployed, project } from '../projects.ts'
import { expectSameOutput } from '../real-node.ts'

answersNode()

it("Servers, connections, fetch and UDP sockets call a program's own dns.lookup", async () => {
  const printed = await expectSameOutput({
    'main.mjs': `import dgram from 'node:dgram'; import dns from 'node:dns'; import { once } from 'node:events'
      import http from 'node:http'; import net from 'node:net'
      const { lookup } = dns
      dns.lookup = (name, ...others) => (console.log(name), lookup('127.0.0.1', ...others))
      const server = http.createServer((_, response) => response.end()).listen(0, 'listen.localhost')
      await once(server, 'listening')
      const { port } = server.address()
      await once(net.connect(port, 'connect.localhost'), 'connect')
      await once(net.connect({ port, host: 'ignored.localhost', lookup: (_, ...others) => lookup('127.0.0.1', ...others) }), 'connect')
      await fetch('http://fetch.localhost:' + port)
      const socket = dgram.createSocket('udp4').bind(0, 'bind.localhost')
      await once(socket, 'listening')
      for (const name of ['send.localhost', '127.0.0.1']) {
        new dgram.Socket('udp4').send('x', socket.address().port, name)
        await once(socket, 'message')
      }
      await new Promise((resolve) => socket.connect(socket.address().port, 'peer.localhost', resolve))
      dns.lookup = lookup
      await once(net.connect({ port, host: 'localhost', family: 4 }), 'connect')
      process.exit()`,
  })
  expect(printed.match(/\w+(?=\.localhost)/g)).toEqual(['listen', 'connect', 'fetch', 'bind', 'send', 'peer'])
})

it('A replaced dns.lookup reaches neither another host nor the test, even if it throws', async () => {
  const shared = dns.lookup
  await using sim = await deployed(project())
  const listen = (host) =>
    sim.call(host, async ({ require }) => {
      const server = require('net').createServer().listen(80, host)
      await require('events').once(server, 'listening')
      return server.address().address
    })
  await sim.call('m0', ({ require }) => {
    require('dns').lookup = () => {
      throw new Error('no names')
    }
  })
  await expect(listen('m0')).rejects.toThrow('no names')
  expect(await listen('m1')).toBe('10.0.0.2')
  expect(dns.lookup).toBe(shared)
})

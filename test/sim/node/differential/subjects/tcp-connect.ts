import { once } from 'node:events'
import net from 'node:net'
import { destroy, events, freePort, host, listen, pair, stable, thrownBy } from '../sockets.ts'

function state(socket: net.Socket) {
  const { readyState, pending, connecting, remoteAddress, remoteFamily, remotePort } = socket
  return stable([readyState, pending, connecting, remoteAddress, remoteFamily, remotePort, socket.address()])
}

async function addresses(clientOptions, listenOptions = {}) {
  const { client, peer } = await pair({}, clientOptions, listenOptions)
  const seen = [
    state(client),
    state(peer),
    client.localPort === peer.remotePort,
    client.localPort === clientOptions.localPort,
  ]
  await destroy(client, peer)
  return seen
}

/** Options for a name that resolves to these addresses. */
function resolvingTo(...hosts: string[]) {
  const found = hosts.map((address) => ({ address, family: net.isIP(address) }))
  const lookup = (_name, { all }, done) =>
    setImmediate(() => (all ? done(null, found) : done(null, hosts[0], found[0]?.family)))
  return { host: 'service.test', lookup, autoSelectFamilyAttemptTimeout: 10_000 }
}

/** Connects to a server that hangs up. */
async function visit(options) {
  const { server, port } = await listen()
  server.on('connection', (peer) => peer.end())
  const client = net.connect({ host, port, ...options })
  const log = await events(client)
  server.close()
  return [log, stable(client.autoSelectFamilyAttemptedAddresses)]
}

export const programs = {
  'events of a connection': () => visit({}),
  'a closed port': async () => events(net.connect(await freePort(), host)),
  'IPv4 addresses': () => addresses({}),
  'IPv6 addresses in another spelling': () => addresses({ host: '0:0:0:0:0:0:0:1' }, { host: '::0001' }),
  'a client with a mapped address': () => addresses({ host: '::ffff:127.0.0.1' }),
  'a server with a mapped address': () => addresses({}, { host: '::ffff:127.0.0.1' }),
  'localAddress and localPort': async () => addresses({ localAddress: '127.0.0.2', localPort: await freePort() }),
  'a localAddress of the other family': () => visit({ localAddress: '::1' }),
  'lookup with a family': () => visit({ ...resolvingTo(host), family: 4 }),
  'lookup with a bad result': () => visit(resolvingTo('nonsense')),
  'autoSelectFamily alternates between families': () => visit(resolvingTo('127.0.0.2', host, '127.0.0.2', '::1')),
  'autoSelectFamily reports all failures': () => visit(resolvingTo('::1', '127.0.0.2')),
  'autoSelectFamily turned off': () => visit({ ...resolvingTo('::1', host), autoSelectFamily: false }),

  async 'blockList of a client'() {
    const blockList = new net.BlockList()
    blockList.addAddress('127.0.0.2')
    return [
      await visit({ blockList, host: '127.0.0.2' }),
      await visit({ blockList, ...resolvingTo('127.0.0.2', host) }),
    ]
  },

  async 'a localPort that is taken'() {
    const { server, port } = await listen()
    const options = { host, port, localAddress: host, localPort: await freePort() }
    const first = net.connect(options)
    const [peer] = await once(server, 'connection')
    const seen = [await events(net.connect(options)), await events(net.connect({ ...options, localPort: port }))]
    server.close()
    await destroy(first, peer)
    return seen
  },

  async 'properties from creation to a second connection'() {
    const client = new net.Socket()
    const seen = [state(client)]
    for (const address of [host, '::1']) {
      const { server, port } = await listen({}, { host: address })
      seen.push(state(client.connect(port, address)))
      await Promise.all([once(client, 'connect'), once(server, 'connection')])
      seen.push(state(client), state(client.end()))
      await once(client, 'close')
      seen.push(state(client))
      server.close()
    }
    return seen
  },

  async 'connecting twice'() {
    const { server, port } = await listen()
    server.on('connection', (peer) => peer.destroy())
    const log = await events(net.connect(port, host).connect(port, host))
    server.close()
    return log
  },

  async 'destroy while connecting fails the waiting write'() {
    const client = net.connect(await freePort(), host)
    const written = new Promise((resolve) => client.write('a', resolve))
    return [await events(client.destroy()), stable(await written)]
  },

  async 'an abort signal destroys a socket'() {
    const controller = new AbortController()
    const { client, peer } = await pair({}, { signal: controller.signal })
    controller.abort()
    return Promise.all([events(client), events(peer)])
  },

  'bad arguments'() {
    const connects = [
      {},
      { port: -1 },
      { port: 1, localAddress: 'x' },
      { port: 1, lookup: 1 },
      { port: 1, autoSelectFamily: 1 },
    ]
    const calls = [
      ...connects.map((options) => ['connect', options]),
      ['setTimeout', -1],
      ['setTimeout', '5'],
      ['setTimeout', NaN],
      ['setTimeout', 5, 5],
    ]
    return calls.map(([method, ...given]) => {
      const socket = new net.Socket()
      const thrown = thrownBy(() => socket[method as string](...given))
      socket.destroy()
      return thrown
    })
  },
}

/**
 * Sends a burst to the member at an address, and ends in the same tick: `last-burst-process.js ADDRESS close|exit`.
 * Its sockets skip their `lookup` for an IP address, as Node 27 does. It prints any name that reaches the resolver.
 */
import dgram from 'node:dgram'
import dns from 'node:dns'
import { syncBuiltinESMExports } from 'node:module'
import { isIP } from 'node:net'
import { ordinaryOptions, podName } from '../ordinary.ts'

const { createSocket } = dgram
dgram.createSocket = (options) =>
  createSocket({
    ...options,
    lookup: (host, family, found) =>
      isIP(host) === family ? process.nextTick(found, null, host, family) : options.lookup(host, family, found),
  })
dns.lookup = (host) => console.log(`lookup of ${host}`)
syncBuiltinESMExports()

const { Cluster } = await import('../../src/index.ts')
const [seeds, ending] = process.argv.slice(2)
const name = podName(1)
const cluster = new Cluster({ name, host: '127.0.0.1', port: 0, seeds, ...ordinaryOptions(name) })
await cluster.start()
await cluster.ask(podName(0), 'ready', { timeoutMs: 30_000 })
for (let index = 0; index < 500; index++) cluster.send(podName(0), index)
if (ending === 'exit') process.exit(0)
await cluster.close()

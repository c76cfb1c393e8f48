/** Finds a peer, and calls it at the HTTP port in its metadata: `node examples/guide/call-peer.mjs`. */
// #region call
import { once } from 'node:events'
import { createServer } from 'node:http'
import { Cluster } from 'rollcall'

const server = createServer((_, response) => response.end('42 EUR'))
await once(server.listen(0, '127.0.0.1'), 'listening')

const local = { host: '127.0.0.1', port: 0 } // any free port
const prices = new Cluster({ ...local, name: 'prices', metadata: { httpPort: server.address().port } })
await prices.start()
const shop = new Cluster({ ...local, name: 'shop', seeds: [prices.self.address] })
await shop.start()

const peer = shop.peers().find(({ metadata }) => metadata?.httpPort)
const reply = await fetch(`http://${peer.host}:${peer.metadata.httpPort}/`)
console.log(peer.name, 'answers', await reply.text())

await Promise.all([shop.leave(), prices.leave()])
server.close()
// #endregion

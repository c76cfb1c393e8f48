import { Cluster } from 'rollcall'

const cache = new Cluster({ name: 'cache-1', host: '127.0.0.1', port: 0 })
cache.on('message', ({ from, data, how, reply }) => {
  if (how === 'ask') reply({ entries: 3 })
  else console.log(from.name, 'sent', data)
})
await cache.start()

const cluster = new Cluster({ name: 'job', host: '127.0.0.1', port: 0, seeds: [cache.self.address] })
await cluster.start()
// #region usage
for await (const { from, data } of cluster.askAll('size?', { to: ({ name }) => name.startsWith('cache-') })) {
  console.log(from.name, 'has', data)
}
// #endregion
await cluster.broadcast({ flush: 'prices' })
await cluster.leave()
await cache.leave()

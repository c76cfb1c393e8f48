/** One member calls another's method. Both are in this process. */
// #region request
import { Cluster } from 'rollcall'

const worker = new Cluster({ name: 'worker', host: '127.0.0.1', port: 0 })
worker.method('status').handle((queue, { from }) => {
  console.log(from.name, 'asks about', queue)
  return { jobs: 3 }
})
await worker.start()

const api = new Cluster({ name: 'api', host: '127.0.0.1', port: 0, seeds: [worker.self.address] })
await api.start()
await api.waitFor('worker')
console.log('the reply is', await api.method('status').call('worker', 'emails'))

await api.leave()
await worker.leave()
// #endregion

/** One member sends another a request. Both are in this process. */
// #region request
import { Cluster } from 'rollcall'

const worker = new Cluster({ name: 'worker', host: '127.0.0.1', port: 0 })
worker.on('message', ({ from, data, how, reply }) => {
  console.log(from.name, 'sent', data)
  if (how === 'ask') reply({ jobs: 3 })
})
await worker.start()

const api = new Cluster({ name: 'api', host: '127.0.0.1', port: 0, seeds: [worker.self.address] })
await api.start()
await api.waitFor('worker')
api.send('worker', { drain: true })
console.log('the reply is', await api.ask('worker', 'status'))

await api.leave()
await worker.leave()
// #endregion

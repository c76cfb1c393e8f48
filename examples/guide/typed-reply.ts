/** Types a request and its reply. The member asks itself, so it needs no peer. */
// #region reply
import { Cluster } from 'rollcall'

type Data = { type: 'get-status' } | { type: 'status'; jobs: number }

const cluster = new Cluster<unknown, Data>({ name: 'worker', host: '127.0.0.1', port: 0 })
cluster.on('message', ({ data, reply }) => {
  if (data.type === 'get-status') reply({ type: 'status', jobs: 3 })
})
await cluster.start()

const response = await cluster.ask('worker', { type: 'get-status' }, { local: true })
if (response.type === 'status') console.log(response.jobs, 'jobs')
await cluster.leave()
// #endregion

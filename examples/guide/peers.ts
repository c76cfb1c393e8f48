/** Ways to follow the peers of a member, and to tell them its load. Two members are in one process here. */
import { Cluster } from 'rollcall'

const local = { host: '127.0.0.1', port: 0 }
const worker = new Cluster({ ...local, name: 'worker' })
await worker.start()
const cluster = new Cluster({ ...local, name: 'api', seeds: [worker.self.address], metadata: { load: 0 } })
const connect = (_host: string) => ({ close() {} })
const measureLoad = () => 0.5

// #region joined
await cluster.start() // resolves even if no seed has replied
await cluster.waitFor((members) => cluster.joined && members.length > 1)
// #endregion

// #region connections
const connections = new Map()
function reconnect(name = '') {
  connections.get(name)?.close()
  connections.delete(name)
  const member = cluster.member(name)
  if (member !== undefined) connections.set(name, connect(member.host))
}

for (const { name } of cluster.peers()) reconnect(name) // those that joined before this code ran
cluster.on('join', ({ name }) => reconnect(name))
cluster.on('leave', ({ name }) => reconnect(name))
cluster.on('update', ({ name, host }, previous) => host !== previous.host && reconnect(name))
cluster.on('close', () => connections.forEach((connection) => connection.close()))
// #endregion

// #region load
setInterval(() => {
  if (cluster.state !== 'running') return // it would reject once the member has left
  void cluster.updateMetadata({ load: measureLoad() })
}, 1000).unref()
// #endregion

console.log(connections.size, 'connection')
const warmUp = async (_name: string) => {}
const release = async (_name: string) => {}
const left = Promise.all([cluster.leave(), worker.leave()]) // ends the loop

// #region differences
for await (const view of cluster.settled()) {
  for (const { name } of view.left) await release(name) // first, since a restarted member is in both
  for (const { name } of view.joined) await warmUp(name)
}
// #endregion
await left

/** Settings that every member reloads after a broadcast, and whenever it may have missed one. Two members are in one process here. */
import { Cluster } from 'rollcall'

const local = { host: '127.0.0.1', port: 0 }
const cluster = new Cluster({ ...local, name: 'api' })
let stored = 'old'
const load = async () => stored // from a database, for example

// #region refresh
let settings = Promise.resolve('')
function refresh() {
  settings = load() // the promise, so that a slow load cannot replace a later one
  settings.catch(() => setTimeout(refresh, 1000).unref())
}
refresh()
cluster.on('message', ({ how, data }) => how === 'broadcast' && data === 'settings' && refresh())
cluster.on('join', refresh) // this member may have been cut off from that one
cluster.on('warning', ({ code }) => code === 'ROLLCALL_REMOVED' && refresh()) // or stalled
setInterval(refresh, 300_000).unref() // a sender can end before its broadcast has reached anyone
// #endregion
await cluster.start()

const admin = new Cluster({ ...local, name: 'admin', seeds: [cluster.self.address] })
await admin.start()
const received = new Promise((resolve) => cluster.once('message', resolve))
stored = 'new'
await admin.broadcast('settings')
await received
console.log('the settings are', await settings)
for (const member of [admin, cluster]) await member.leave()

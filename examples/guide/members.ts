/** One member watches another join and leave. Both are in this process. */
// #region members
import { Cluster } from 'rollcall'

const local = { host: '127.0.0.1', port: 0 } // any free port
const api = new Cluster({ ...local, name: 'api' })
api.on('join', (member) => console.log('join', member.name, member.metadata))
api.on('leave', (member, reason) => console.log('leave', member.name, reason))
await api.start()

const worker = new Cluster({ ...local, name: 'worker', seeds: [api.self.address], metadata: { http: 8080 } })
await worker.start()
await api.waitFor('worker')
console.log(api.members().length, 'members')

await worker.leave()
await api.waitFor((members) => members.length === 1)
await api.leave()
// #endregion

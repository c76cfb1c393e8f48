/** A member finds the whole cluster through one seed. All are in this process. */
// #region seeds
import { Cluster } from 'rollcall'

const local = { host: '127.0.0.1', port: 0 } // any free port
const a = new Cluster({ ...local, name: 'a' })
await a.start()
const b = new Cluster({ ...local, name: 'b', seeds: [a.self.address] })
await b.start()
const c = new Cluster({ ...local, name: 'c', seeds: [b.self.address] })
await c.start()

const members = await c.waitFor(3)
console.log('c lists', members.map(({ name }) => name).join(', '))
for (const member of [a, b, c]) await member.leave()
// #endregion

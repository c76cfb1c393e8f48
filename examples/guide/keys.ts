/** Two members that share a key. Both are in this process. */
// #region keys
import { randomBytes } from 'node:crypto'
import { Cluster } from 'rollcall'

const keys = [randomBytes(32)] // in production, a secret that all members share
const one = new Cluster({ name: 'api-1', host: '127.0.0.1', port: 0, keys })
await one.start()
const two = new Cluster({ name: 'api-2', host: '127.0.0.1', port: 0, keys, seeds: [one.self.address] })
await two.start()
await two.waitFor('api-1')
console.log(two.members().length, 'members, encryption mode:', two.keys.sealing)

await two.leave()
await one.leave()
// #endregion

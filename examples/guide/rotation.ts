/** Changes the keys of a member. In a cluster, every member must finish a step before any begins the next. */
import { randomBytes } from 'node:crypto'
import { Cluster } from 'rollcall'

const [oldKey, newKey] = [randomBytes(32), randomBytes(32)]
const cluster = new Cluster({ host: '127.0.0.1', port: 0 })
await cluster.start()

const key = oldKey
// #region enable
cluster.keys.add(key) // 1. sends plaintext, accepts both; or restart with the key and sealing: 'accept'
cluster.keys.setSealing('send') // 2. encrypts, accepts both; or restart with sealing: 'send'
cluster.keys.setSealing('require') // 3. accepts only encrypted packets; or restart without sealing
// #endregion

// #region rotate
cluster.keys.add(newKey) // 1. in a key file or the option keys: old, new
cluster.keys.use(newKey) // 2. new, old
cluster.keys.remove(oldKey) // 3. new
// #endregion

console.log(cluster.keys.fingerprints.length, 'key, encryption mode:', cluster.keys.sealing)
await cluster.leave()

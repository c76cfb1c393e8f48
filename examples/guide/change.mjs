/** A worker that follows the whole list, and watches its share of the targets. */
import { Cluster, ownersOf } from 'rollcall'

const targets = ['a.example', 'b.example']
const watch = (share) => console.log('watching', share)
const cluster = new Cluster({ name: 'worker', host: '127.0.0.1', port: 0, metadata: { ready: false } })

cluster.on('change', (members) => console.log(members.map((member) => member.name)))

// #region share
cluster.on('change', (members) => {
  const ready = members.filter(({ metadata }) => metadata?.ready)
  watch(targets.filter((target) => ownersOf(ready, target)[0]?.name === cluster.self.name))
})
// #endregion

await cluster.start()
await cluster.updateMetadata({ ready: true })
await cluster.leave()

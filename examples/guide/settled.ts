/** Three members join, and the first sees one view. */
// #region settled
import { Cluster, ownersOf } from 'rollcall'

const local = { host: '127.0.0.1', port: 0 }
const cluster = new Cluster({ ...local, name: 'a' })
await cluster.start()
const peers = ['b', 'c', 'd'].map((name) => new Cluster({ ...local, name, seeds: [cluster.self.address] }))
await Promise.all(peers.map((peer) => peer.start()))

await cluster.waitFor(3) // or the first member to start would take every shard
for await (const { members, joined, left } of cluster.settled()) {
  console.log(joined.length, 'joined,', left.length, 'left')
  console.log('orders is on', ownersOf(members, 'orders')[0]?.name)
  if (members.length === 4) break // a service would keep reading
}
for (const member of [cluster, ...peers]) await member.leave()
// #endregion

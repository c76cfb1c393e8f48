/** A few lines for each way in which members share data or work. Two members are in one process here. */
import { Cluster, oldestOf, ownersOf, suspectsLast } from 'rollcall'

const local = { host: '127.0.0.1', port: 0 }
const worker = new Cluster({ ...local, name: 'worker' })
worker.on('message', () => {})
worker.method('status').handle(() => 'idle')
await worker.start()
const cluster = new Cluster({ ...local, name: 'api', seeds: [worker.self.address] })
await cluster.start()
await cluster.waitFor('worker')
const { signal } = new AbortController()

// #region kinds
cluster.send('worker', { drain: true }) // notifies one member, in order
await cluster.method('status').call('worker', 'emails') // a request, with a reply or an error
await cluster.topic('orders').publish({ id: 7 }) // streams events to those who subscribe
await cluster.broadcast({ flush: true }) // small and occasional, to all members, in any order
cluster.presence.set('online/ada', true) // state that ends with this member
await cluster.setMetadata({ http: 8080 }) // a few bytes that describe this member
// #endregion

// #region presence
await cluster.presence.synced({ timeoutMs: 30_000 }) // there is no default timeout
const isOnline = cluster.presence.get('online/ada').length > 0 // one entry for each member that has set this key
cluster.presence.on('change', ({ member, changed, deleted }) => console.log(member.name, changed, deleted))
// #endregion

// #region choices
const members = cluster.members()
const [owner = cluster.self] = ownersOf(members, 'user:7') // an empty list has no owner
const copies = ownersOf(members, 'user:7', { count: 2, zone: ({ host }) => host }) // the primary first
const oldest = oldestOf(members) // by startedAtMs
const candidates = suspectsLast(cluster.peers()) // responsive, busy, indirect, and then suspects
// #endregion

// #region settled
cluster.settled({
  quietMs: 1000, // yields after this long without a join or leave; raise it under wan
  atMostMs: 10_000, // or this long after the first change, at the latest
  holdMs: 0, // holds back a flapping member
  signal, // aborting makes the iteration throw
})
// #endregion

// #region lease
cluster.lease('billing', {
  voters: ['a', 'b', 'c'], // 1 to 15 names; three survive one failure
  leaseMs: 4000, // the default; a failover after a crash takes about as long
  candidate: false, // this member never holds the lease, but can vote
})
// #endregion

console.log(Number(isOnline), 'entry,', copies.length, 'copies,', candidates.length, 'candidate')
console.log('owner:', owner.name, 'oldest:', oldest?.name)
await cluster.leave()
await worker.leave()

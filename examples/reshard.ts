/**
 * Places a shard once although three members join: `node dist/examples/reshard.js`. All four share this process.
 * It only chooses two members in different zones, and copies no data. The shard's data is in a database.
 */
import { Cluster, ownersOf } from 'rollcall'

/** A peer without a zone stays hidden, and so owns no shard. */
function readMetadata(raw: unknown): { zone: string } {
  const { zone } = Object(raw)
  if (typeof zone !== 'string') throw new TypeError('metadata without a zone')
  return { zone }
}

function memberIn(zone: string, name: string, seeds: string[] = []): Cluster<{ zone: string }> {
  return new Cluster({ name, seeds, host: '127.0.0.1', port: 0, metadata: { zone }, readMetadata })
}

const cluster = memberIn('east', 'east-1')
await cluster.start()
const seeds = [cluster.self.address]
const peers = [memberIn('east', 'east-2', seeds), memberIn('west', 'west-1', seeds), memberIn('west', 'west-2', seeds)]
await Promise.all(peers.map((peer) => peer.start()))

async function placeShard(shard: string, owners: readonly { name: string }[]): Promise<void> {
  console.log(shard, 'is on', owners.map(({ name }) => name).join(' and '))
  // The example is over, and closing the cluster ends the loop.
  for (const member of [cluster, ...peers]) await member.leave()
}

await cluster.waitFor(3) // or the first member to start would take every shard
for await (const { members, joined, left } of cluster.settled()) {
  console.log(joined.length, 'joined,', left.length, 'left')
  await placeShard('orders', ownersOf(members, 'orders', { count: 2, zone: ({ metadata }) => metadata.zone }))
}

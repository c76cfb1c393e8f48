/** A process of `uplink.ts`: `node uplink-host.js publisher|near|subscribers SETTINGS`. It answers each command with its counts. */
import { Cluster, type ClusterOptionsInput } from '../../../src/index.ts'
import { ordinaryOptions, podName, podNames } from '../../ordinary.ts'

export interface Settings {
  readonly profile: ClusterOptionsInput['profile']
  readonly host: string
  /** The host of the subscribers, whose first is the seed. */
  readonly seedHost: string
  readonly subscribers: number
  /** All members, the publisher included. */
  readonly members: number
  readonly messageBytes: number
  /** How many messages the publisher sends. Without it, it never stops. */
  readonly messages?: number | undefined
}

export type Command = 'start' | 'publish' | 'count'

/** Sums over the members of one process. */
export interface Counts {
  /** Since the command `publish`. Dozens of members that start in one process delay each other. */
  suspicions: number
  removals: number
  lostTerms: number
  gaps: number
  deliveredBytes: number
  /** From the command `publish` to the latest delivery. */
  deliveryMs: number
  retransmissions: number
}

const FIRST_PORT = 7400
const VOTERS = podNames(3)

const [role = '', json = ''] = process.argv.slice(2)
const { profile, host, seedHost, subscribers, members, messageBytes, messages = Infinity }: Settings = JSON.parse(json)
const counts = { suspicions: 0, removals: 0, lostTerms: 0, gaps: 0, deliveredBytes: 0, deliveryMs: 0 }
let publishedAt = 0
const names = role === 'subscribers' ? podNames(subscribers) : [podName(subscribers + Number(role === 'near'))]
// A protocol thread for each subscriber would overload a small machine, and the test would measure that, not the uplink.
const thread = role === 'publisher' && profile === 'fast'
const clusters = names.map((name, index) =>
  new Cluster({
    ...ordinaryOptions(name),
    name,
    profile,
    thread,
    host,
    port: FIRST_PORT + index,
    seeds: `${seedHost}:${FIRST_PORT}`,
  })
    .on('suspect', () => counts.suspicions++)
    .on('leave', () => counts.removals++),
)

/** Resolves when the publisher holds the lease. */
async function startPublisher(cluster: Cluster): Promise<void> {
  await cluster.start()
  await cluster.waitFor(members)
  await new Promise<void>((resolve) => {
    cluster.lease('job', { voters: VOTERS }).on('gain', ({ signal }) => {
      signal.addEventListener('abort', () => counts.lostTerms++)
      resolve()
    })
  })
}

/** Resolves when the subscriber lists all members, the publisher included. */
async function startSubscriber(cluster: Cluster): Promise<void> {
  const topic = cluster.topic<Buffer>('load')
  topic.on('gap', () => counts.gaps++)
  topic.subscribe((data) => {
    counts.deliveredBytes += data.length
    counts.deliveryMs = performance.now() - publishedAt
  })
  await cluster.start()
  // A voter that has released the lease keeps voting, so the publisher is the only candidate.
  if (VOTERS.includes(cluster.self.name)) await cluster.lease('job', { voters: VOTERS }).release()
  await cluster.waitFor(members)
}

async function saturate(cluster: Cluster): Promise<void> {
  const topic = cluster.topic<Buffer>('load')
  const message = Buffer.alloc(messageBytes)
  for (let left = messages; left > 0; left--) await topic.publish(message)
}

process.on('disconnect', () => process.exit())
process.on('message', async (command: Command) => {
  if (command === 'start') await Promise.all(clusters.map(role === 'publisher' ? startPublisher : startSubscriber))
  if (command === 'publish') [publishedAt, counts.suspicions] = [performance.now(), 0]
  if (command === 'publish' && role === 'publisher') for (const cluster of clusters) void saturate(cluster)
  const retransmissions = clusters.reduce((sum, cluster) => sum + (cluster.stats().streams?.retransmissions ?? 0), 0)
  process.send?.({ ...counts, retransmissions } satisfies Counts)
})

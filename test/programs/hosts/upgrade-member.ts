/**
 * A member of `upgrade.ts`: `node upgrade-member.js PACKAGE_FOLDER OPTIONS`. It sends numbered messages to every peer, and
 * answers each command with a report. The command `leave` ends it.
 */
import { createRequire } from 'node:module'
import { join } from 'node:path'
import type * as Rollcall from '../../../src/index.ts'

/** The traffic between this member and one instance of a peer. */
export interface Link {
  /** Accepted by `send()`. */
  sent: number
  /** Sent before a request that the peer has answered. */
  acknowledged: number
  received: number
  /** The number of the peer's latest message on the topic. */
  latestPublished?: number
}

export interface Report {
  readonly instance: string
  readonly sealing: string
  /** The instances of the listed peers. */
  readonly peers: readonly string[]
  readonly published: number
  readonly links: Readonly<Record<string, Link>>
  readonly problems: readonly string[]
}

const TICK_MS = 10

const [folder = '', options = ''] = process.argv.slice(2)
const { Cluster }: typeof Rollcall = createRequire(join(folder, 'package.json'))('rollcall')
const cluster = new Cluster(JSON.parse(options))
const topic = cluster.topic<number>('numbers')
const links: Record<string, Link> = {}
const problems: string[] = []
let published = 0

const linkTo = ({ instance }: Rollcall.Member): Link => (links[instance] ??= { sent: 0, acknowledged: 0, received: 0 })

// A cold start gives a warning, and so does a message to a peer that is leaving.
cluster.on('warning', () => {})
cluster.on('leave', ({ name }, reason) => reason === 'left' || problems.push(`${name} is reported as ${reason}`))
cluster.on('message', ({ from, data, how, reply }) => {
  if (how === 'ask') return reply(null)
  const due = ++linkTo(from).received
  if (data !== due) problems.push(`message ${String(data)} of ${from.name} has come in place of ${due}`)
})
topic.subscribe((number, from) => {
  const link = linkTo(from)
  const due = (link.latestPublished ?? number - 1) + 1
  if (number !== due) problems.push(`publish ${number} of ${from.name} has come in place of ${due}`)
  link.latestPublished = number
})

function tick(): void {
  void topic.publish(++published)
  for (const peer of cluster.peers()) {
    const link = linkTo(peer)
    if (cluster.send(peer.name, link.sent + 1)) link.sent++
    const { sent } = link
    // A request to a peer that leaves may fail. It has then acknowledged nothing.
    cluster.ask(peer.name, null).then(
      () => (link.acknowledged = Math.max(link.acknowledged, sent)),
      () => {},
    )
  }
}

await cluster.start()
const traffic = setInterval(tick, TICK_MS)
process.on('disconnect', () => process.exit())
process.on('message', async (command) => {
  if (command === 'leave') {
    clearInterval(traffic)
    await cluster.leave()
  }
  const { self, keys } = cluster
  const peers = cluster.peers().map(({ instance }) => instance)
  const report: Report = { instance: self.instance, sealing: keys.sealing, peers, published, links, problems }
  process.send?.(report)
})

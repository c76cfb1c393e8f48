/** A process of `broken-link.ts`: `node broken-link-host.js NAME SETTINGS`. It answers each command with a report. */
import { Cluster } from '../../../src/index.ts'

export interface Settings {
  readonly host: string
  readonly seeds: string
  readonly key: string
  readonly members: number
  /** The two ends of the link. The first holds the lease. */
  readonly ends: readonly [string, string]
}

export type Command = 'start' | 'send' | 'stop' | 'report'

export interface Report {
  /** How many rounds this end has sent, each with a topic message, a request and a presence change. */
  readonly sent: number
  /** The number of the latest round that has arrived from the other end, by each means. */
  readonly arrived: { readonly topic: number; readonly reply: number; readonly presence: unknown }
  /** The longest delay of a topic message from the other end since the previous report. */
  readonly slowestMs: number
  readonly relayedPeers: number
  readonly forwarded: number
  readonly removed: readonly string[]
  readonly warnings: readonly string[]
  readonly failures: readonly string[]
}

const ROUND_MS = 20
const LEASE_MS = 5000
/** Delays are printed and not judged, so that a busy machine fails nothing. */
const REQUEST_TIMEOUT_MS = 10_000

const [name = '', json = ''] = process.argv.slice(2)
const { host, seeds, key, members, ends }: Settings = JSON.parse(json)
const other = ends.includes(name) ? ends.find((end) => end !== name) : undefined
const removed: string[] = []
const warnings: string[] = []
const failures = new Set<string>()
const arrived = { topic: 0, reply: 0 }
let sent = 0
let slowestMs = 0
let timer: NodeJS.Timeout | undefined

const cluster = new Cluster({ name, host, seeds, keys: [key] })
  .on('leave', (member) => removed.push(member.name))
  .on('warning', ({ code, message }) => warnings.push(message.includes('direct link') ? 'broken link' : code))
  .on('message', ({ data, reply }) => reply(data))
const topic = cluster.topic<{ round: number; sentAt: number }>('rounds')

/** All processes of a machine share this clock. */
const clockMs = () => Number(process.hrtime.bigint()) / 1e6

async function start(): Promise<void> {
  // Nobody can know whether the killed relay had published, so its gap is expected.
  topic.on('gap', ({ from }) => ends.includes(from.name) && failures.add(`a gap from ${from.name}`))
  topic.subscribe(({ round, sentAt }, from) => {
    if (from.name !== other) return
    if (round !== arrived.topic + 1) failures.add(`message ${round} followed ${arrived.topic}`)
    arrived.topic = round
    slowestMs = Math.max(slowestMs, clockMs() - sentAt)
  })
  await cluster.start()
  await cluster.waitFor(members)
  if (other === undefined) return
  // A majority of two is both, so every renewal crosses the link.
  const lease = cluster.lease('job', { voters: [...ends], leaseMs: LEASE_MS })
  if (name !== ends[0]) return lease.release()
  await new Promise<void>((resolve) => {
    lease.on('gain', ({ signal }) => {
      signal.addEventListener('abort', () => failures.add('a term was lost'))
      resolve()
    })
  })
}

function sendRound(to: string): void {
  const round = ++sent
  const fail = (error: Error) => failures.add(error.message)
  topic.publish({ round, sentAt: clockMs() }).catch(fail)
  cluster
    .ask(to, round, { timeoutMs: REQUEST_TIMEOUT_MS })
    .then((reply) => (arrived.reply = Math.max(arrived.reply, reply as number)), fail)
  cluster.presence.set('round', round)
}

function report(): Report {
  const { relayedPeers, forwarded } = cluster.stats().streams
  const presence = other === undefined ? undefined : cluster.presence.of(other).get('round')
  const progress = { sent, arrived: { ...arrived, presence }, slowestMs }
  slowestMs = 0
  return { ...progress, relayedPeers, forwarded, removed, warnings, failures: [...failures] }
}

process.on('disconnect', () => process.exit())
process.on('message', async (command: Command) => {
  if (command === 'start') await start()
  if (command === 'send' && other !== undefined) timer = setInterval(sendRound, ROUND_MS, other)
  if (command === 'stop') clearInterval(timer)
  process.send?.(report())
})

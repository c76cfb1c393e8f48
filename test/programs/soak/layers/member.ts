/** A process of the soak: `member.js PACKAGE_ROOT OPTIONS VOTER...`. It uses every feature, and reports what it sees. */
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type * as Rollcall from '../../../../src/index.ts'
import { machineMeter } from '../../bench/meter.ts'
import { machineMs } from '../../../processes/clock.ts'
import type { Command, Report, Snapshot, Subscription, Term } from './reports.ts'

const MESSAGES_PER_TICK = 5
const TICK_MS = 50
const PRESENCE_KEYS = 200

interface Published {
  readonly sequence: number
  /** When the message before it was published. */
  readonly previousAtMs: number
  readonly padding: string
}

const [root, options, ...voters] = process.argv.slice(2)
const { Cluster }: typeof Rollcall = createRequire(join(root, 'package.json'))('rollcall')
const cluster = new Cluster({ ...JSON.parse(options), leaveOn: ['SIGTERM'] })
const report = (message: Report) => process.send?.(message)
const meter = machineMeter()
const subscriptions: Record<string, Subscription> = {}
const counts = { received: 0, gaps: 0, replies: 0 }
let published = 0
let isWorking = true

function subscribe(topic: Rollcall.Topic<Published>) {
  const subscribedAtMs = machineMs()
  const of = ({ instance }: Rollcall.Member) => (subscriptions[instance] ??= { last: 0, hasGap: false })
  topic.on('gap', ({ from }) => {
    of(from).hasGap = true
    counts.gaps++
  })
  topic.subscribe(({ sequence, previousAtMs }, from) => {
    const subscription = of(from)
    const { last, hasGap } = subscription
    const isLoss = sequence > last + 1 && previousAtMs > subscribedAtMs && !hasGap
    if (sequence <= last || isLoss)
      report({
        type: 'violation',
        text: `got message ${sequence} of ${from.name} after ${last}, ${hasGap ? 'with' : 'without'} a gap`,
      })
    Object.assign(subscription, { last: sequence, hasGap: false })
    counts.received++
  })
}

async function publish(topic: Rollcall.Topic<Published>) {
  let previousAtMs = 0
  for (let tick = 0; isWorking && cluster.state === 'running'; tick++) {
    const key = `online/${Math.floor(PRESENCE_KEYS * Math.random())}`
    if (tick % 3 === 0) cluster.presence.delete(key)
    else cluster.presence.set(key, { tick })
    const sending = Array.from({ length: MESSAGES_PER_TICK }, () => {
      const message = { sequence: ++published, previousAtMs, padding: 'x'.repeat(published % 100 === 0 ? 20_000 : 100) }
      previousAtMs = machineMs()
      return topic.publish(message)
    })
    await Promise.all([...sending, sleep(TICK_MS)])
  }
}

/** A term is reported from after its first successful read to before its latest, so a pause cannot lengthen it. */
function compete() {
  const lease = cluster.lease('soak', { voters, leaseMs: 2000 })
  let term: Term | undefined
  setInterval(() => {
    const [untilMs, token, fromMs] = [machineMs(), lease.token, machineMs()]
    if (token === undefined) return
    term = { token, fromMs: term?.token === token ? term.fromMs : fromMs, untilMs }
    report({ type: 'term', term })
  }, 10)
}

function snapshot(): Snapshot {
  const entries = cluster.presence.find('')
  return {
    ...counts,
    published,
    subscriptions,
    instance: cluster.self.instance,
    members: cluster
      .members()
      .map(({ name }) => name)
      .join(),
    presence: entries.map(({ member, key, value }) => JSON.stringify([member.name, key, value])).sort(),
    incidents: cluster.history().filter(({ name }) => name === cluster.self.name),
    liveBytes: meter.heldBytes(),
    residentBytes: meter.residentBytes(),
  }
}

process.on('disconnect', () => process.exit())
process.on('message', (command: Command) => {
  if (command.type === 'rest') isWorking = false
  else if (command.type === 'snapshot') report({ type: 'snapshot', snapshot: snapshot() })
  else Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, command.forMs)
})
cluster.on('warning', ({ code }) => report({ type: 'warning', code }))
cluster.on('leave', ({ name, instance }, reason) => {
  if (reason !== 'failed') return
  const incident = cluster.history().findLast((entry) => entry.name === name)
  report({ type: 'removed', removal: { observer: cluster.self.name, name, instance, atMs: Date.now(), incident } })
})
cluster.on('message', ({ how, data, reply }) => how === 'ask' && reply(data))
const topic = cluster.topic<Published>('soak')
subscribe(topic)
compete()
await cluster.start()
report({ type: 'started' })
setInterval(async () => {
  if (cluster.state !== 'running') return
  try {
    for await (const _ of cluster.askAll('ping', { timeoutMs: 900 })) counts.replies++
  } catch {
    // A peer has been paused or killed.
  }
}, 1000)
// leave() refuses further writes before the state changes.
await publish(topic).catch((error) => (error.code === 'ROLLCALL_STATE' ? undefined : Promise.reject(error)))

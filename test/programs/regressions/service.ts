/** The service on every simulated host: an ordinary user of the public API, which notes what it sees. */
import type { Simulation } from '../../../sim/index.ts'
import type { VirtualProcess } from '../../../sim/process/process.ts'
import type { Cluster, Member } from '../../../src/index.ts'
import type { Conditions } from './conditions.ts'
import type { Observations, RequestKind } from './observations.ts'

/** Hosts, whose members may have other names. */
export interface Roles {
  readonly sender: string
  readonly receivers: readonly string[]
  readonly bystander: string | undefined
  readonly voters: readonly string[]
}

type Call = Exclude<Conditions['call'], 'mixed'>
type Payload = readonly [kind: Call | 'follow-up' | 'poll' | 'announcement', offeredMs: number, padding?: string]

const MIX: readonly Call[] = ['publish', 'send', 'ask']

/** Over all receivers. It bounds the cost of a scenario. */
const MOST_DELIVERIES = 1000
const LEAST_MESSAGES = 8
const MOST_BROADCASTS = 16
const MOST_BROADCAST_BYTES = 800

const RHYTHMS = {
  'one-off': { rounds: 1, everyMs: 0 },
  periodic: { rounds: 8, everyMs: 700 },
  steady: { rounds: 60, everyMs: 50 },
}

const POLL_TIMEOUT_MS = 30_000
const POLL_MS = 9000
const POLL_REPLY = '.'.repeat(20_000)

export class Service {
  readonly #sim: Simulation
  readonly #cluster: Cluster
  readonly #process: VirtualProcess
  readonly #conditions: Conditions
  readonly #roles: Roles
  readonly #seen: Observations
  readonly #startedMs: number
  /** The replies to the polls in progress. */
  readonly #polls = new Set<() => void>()

  constructor(sim: Simulation, host: string, conditions: Conditions, roles: Roles, seen: Observations) {
    const cluster = sim.cluster(host)
    this.#sim = sim
    this.#cluster = cluster
    this.#process = sim.surroundingsOf(host) as VirtualProcess
    this.#conditions = conditions
    this.#roles = roles
    this.#seen = seen
    this.#startedMs = sim.now
    seen.watch(cluster)
    this.#process.whenEnded(() => seen.ended(cluster))
    cluster.on('message', ({ from, data, reply }) => {
      // The other messages belong to requests.ts.
      if (Array.isArray(data)) this.#receive(from, data as unknown as Payload, reply)
    })
    if (conditions.call === 'publish' || conditions.call === 'mixed') this.#subscribe(host)
    if (roles.voters.includes(host)) this.#compete()
  }

  /** Sends a broadcast that members who start later should not get. */
  announce(): void {
    this.#cluster.broadcast(['announcement', this.#sim.now]).catch(ignore)
  }

  /** Makes a long request, so that one is open during most incidents. */
  poll(to: string): void {
    void this.#ask(to, ['poll', this.#sim.now], 'poll')
  }

  /** Sends the scenario's load, and then ends as the scenario says. */
  async produce(): Promise<void> {
    const { call, load, messages, bytes, megabytes, awaited, ending } = this.#conditions
    const padding = '.'.repeat(call === 'broadcast' ? Math.min(bytes, MOST_BROADCAST_BYTES) : bytes)
    const share = Math.ceil(Math.min(MOST_DELIVERIES, (1e6 * megabytes) / bytes) / this.#roles.receivers.length)
    const count = Math.min(messages, call === 'broadcast' ? MOST_BROADCASTS : Math.max(LEAST_MESSAGES, share))
    const { rounds, everyMs } = RHYTHMS[load]
    await new Promise<void>((resolve) => this.#process.told(resolve))
    const beganMs = this.#sim.now
    for (let index = 0; index < count && !this.#process.ended; index++) {
      const dueMs = beganMs + everyMs * Math.floor((index * rounds) / count)
      if (dueMs > this.#sim.now) await this.#sleep(dueMs - this.#sim.now)
      const kind = call === 'mixed' ? MIX[index % MIX.length] : call
      const done = this.#send([kind, dueMs, padding]).catch(() => this.#seen.add('rejected calls'))
      if (awaited) await done
    }
    await this.#followUp()
    if (ending !== 'stay') this.end(ending)
  }

  async #followUp(): Promise<void> {
    const { followUp, followUpAfterMs, poll } = this.#conditions
    const [to] = this.#roles.receivers
    if (followUpAfterMs > 0) await this.#sleep(followUpAfterMs)
    if (this.#process.ended) return
    const payload: Payload = ['follow-up', this.#sim.now]
    const reply = followUp === 'ask' ? this.#ask(to, payload, 'follow-up') : undefined
    if (followUp === 'send') this.#cluster.send(this.#nameOn(to), payload)
    if (poll === 'after') this.poll(to)
    await reply
  }

  /** Replies to the open polls first, as a worker does. */
  end(how: 'leave' | 'close'): void {
    const { leaveTimeoutMs: timeoutMs } = this.#conditions
    this.#process.told(() => {
      for (const finish of this.#polls) finish()
      this.#seen.ends(this.#cluster, how)
      void (how === 'close' ? this.#cluster.close() : this.#cluster.leave(timeoutMs === 'default' ? {} : { timeoutMs }))
    })
  }

  async #send(payload: Payload): Promise<unknown> {
    const [kind, offeredMs] = payload
    const { receivers } = this.#roles
    this.#seen.sent(kind === 'broadcast' ? this.#sim.hosts.length - 1 : receivers.length)
    switch (kind) {
      case 'ask':
        return Promise.all(receivers.map((to) => this.#ask(to, payload, 'request')))
      case 'send':
        return receivers.map((to) => this.#cluster.send(this.#nameOn(to), payload))
      case 'broadcast':
        return this.#cluster.broadcast(payload)
      default:
        await this.#cluster.topic('load').publish(payload)
        return this.#seen.took('time to publish', offeredMs)
    }
  }

  #ask(host: string, payload: Payload, kind: RequestKind): Promise<void> {
    const to = this.#nameOn(host)
    const timeoutMs = kind === 'poll' ? POLL_TIMEOUT_MS : this.#conditions.askTimeoutMs
    const reply = this.#cluster.ask(to, payload, timeoutMs === 'default' ? {} : { timeoutMs })
    this.#seen.asked(this.#cluster, to, reply, kind)
    return reply.then(() => this.#work(), ignore)
  }

  #receive(from: Member, [kind, offeredMs]: Payload, reply: (data: unknown) => unknown): void {
    this.#seen.heard(this.#cluster, from)
    if (kind === 'follow-up') return this.#conditions.followUp === 'ask' ? void reply('done') : undefined
    if (kind === 'announcement') return this.#seen.add('stale broadcasts', offeredMs < this.#startedMs ? 1 : 0)
    if (kind === 'poll') {
      const finish = (): void => {
        if (this.#polls.delete(finish)) reply(POLL_REPLY)
      }
      this.#polls.add(finish)
      return void this.#process.timer(POLL_MS, finish)
    }
    this.#handle(offeredMs)
    if (kind === 'ask') reply('done')
  }

  #subscribe(host: string): void {
    const { receivers, bystander } = this.#roles
    const isRelayed = this.#conditions.relay && bystander !== undefined
    if (isRelayed && host === bystander) this.#consume('relayed')
    if (isRelayed && host === receivers[0]) {
      const forward = (data: unknown): Promise<unknown> => this.#cluster.topic('relayed').publish(data).catch(ignore)
      this.#cluster.topic('load').subscribe(forward, { concurrency: 1 })
    } else if (receivers.includes(host)) this.#consume('load')
  }

  #consume(name: string): void {
    const { handlerWaitMs } = this.#conditions
    const topic = this.#cluster.topic(name)
    let wait: Promise<void> | undefined
    const handler = (data: unknown, from: Member): Promise<void> | undefined => {
      this.#seen.heard(this.#cluster, from)
      this.#handle((data as Payload)[1])
      return handlerWaitMs > 0 ? (wait ??= this.#sleep(handlerWaitMs)) : undefined
    }
    topic.on('gap', () => this.#seen.add('gaps'))
    topic.subscribe(handler, handlerWaitMs > 0 ? { concurrency: 1 } : {})
  }

  #handle(offeredMs: number): void {
    this.#seen.received(offeredMs)
    this.#work()
  }

  #work(): void {
    if (this.#conditions.handlerMs > 0 && !this.#process.ended) this.#process.compute(this.#conditions.handlerMs)
  }

  #compete(): void {
    const cluster = this.#cluster
    this.#seen.competes(cluster)
    const voters = this.#roles.voters.map((host) => this.#nameOn(host))
    cluster.lease('lease', { voters, leaseMs: 3000 }).on('gain', ({ signal }) => {
      this.#seen.holds(cluster, true)
      signal.addEventListener('abort', () => this.#seen.holds(cluster, false))
    })
  }

  /** The name of the host's latest member. A default name changes with each restart. */
  #nameOn(host: string): string {
    return this.#sim.cluster(host).self.name
  }

  /** Never resolves if the process ends first. */
  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => void this.#process.timer(ms, resolve))
  }
}

/** The failure shows in a measure, such as lost messages. */
function ignore(): void {}

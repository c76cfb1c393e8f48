/** Plays the steps that send messages and set presence. It uses only the public API, and reports what it sees to the checkers. */
import { isObject } from '../../src/input/checks.ts'
import type { Cluster } from '../../src/api/cluster.ts'
import { messageOf } from '../../src/errors.ts'
import type { ApiEvent, TrackedMessage } from '../checks/messages/events.ts'
import {
  type FanOut,
  isLeaseStep,
  isTraffic,
  type LeaseStep,
  type Scenario,
  type TrafficStep,
} from '../scenario/scenario.ts'
import type { Simulation } from '../simulation/simulation.ts'
import { Leases } from './leases.ts'

const TOPIC = 'rollcall-sim'

/** Requests outlast every fault, so that a timeout cannot hide a lost reply. */
const ASK_TIMEOUT_MS = 0x7fff_ffff

type FanOutStep = TrafficStep & FanOut

export class Traffic<S, M> {
  readonly #sim: Simulation<S, M>
  /** The kinds of step to play. Handlers are added only for these, so other scenarios run undisturbed. */
  readonly #kinds: ReadonlySet<string>
  /** Index: id. Bound: the calls of the scenario's steps. Payloads are not kept. */
  readonly #messages: TrackedMessage[] = []
  readonly #leases: Leases<S, M>
  readonly #backends: readonly string[]
  #updates = 0

  constructor(sim: Simulation<S, M>, { steps, names, backends = [] }: Pick<Scenario, 'steps' | 'names' | 'backends'>) {
    this.#sim = sim
    this.#backends = backends
    this.#kinds = new Set(steps.flatMap((step) => (isTraffic(step) ? kindOf(step) : isLeaseStep(step) ? 'lease' : [])))
    this.#leases = new Leases(sim, { steps, names })
    for (const host of sim.hosts) this.listen(host)
  }

  /** Must be called for each new process. */
  listen(host: string): void {
    if (this.#kinds.size === 0 || this.#backends.includes(host)) return
    const cluster = this.#sim.cluster(host)
    cluster.onInternal('message', ({ data, from, reply }) => {
      if (this.#receive(cluster, data, from.name)?.call === 'ask') reply(data)
    })
    cluster.onInternal('warning', (warning) => this.#sim.checks?.observeState(cluster, { type: 'warning', warning }))
    if (isObserver(cluster)) return
    this.#leases.vote(cluster)
    if (this.#kinds.has('presence')) this.#watchPresence(cluster)
    if (!this.#kinds.has('publish')) return
    const topic = cluster.topic(TOPIC)
    topic.on('gap', ({ from }) => this.#report(cluster, { type: 'gap', from: from.name }))
    topic.subscribe((data, from) => void this.#receive(cluster, data, from.name))
  }

  begin(step: TrafficStep): void {
    if (!this.#kinds.has(kindOf(step))) return
    if (step.do === 'publish' && step.fanOut !== undefined)
      return this.#fanOut({ ...step, ...step.fanOut }, this.#sim.cluster(step.host))
    const call = step.do === 'broadcasts' ? 'broadcast' : step.do
    const to = 'to' in step ? this.#sim.cluster(step.to).self.name : undefined
    this.#sim.tell(step.host, (cluster) => {
      if (!canSend(cluster)) return
      for (let left = step.count; left > 0; left--) void this.#call(cluster, call, to, step.bytes)
    })
  }

  compete(step: LeaseStep): void {
    if (!this.#kinds.has('lease')) return
    this.#sim.tell(step.host, (cluster) => {
      if (canSend(cluster)) this.#leases.begin(cluster, step)
    })
  }

  #watchPresence(cluster: Cluster<M>): void {
    cluster.presence.on('change', ({ member }) => {
      const value = cluster.presence.of(member.name).get(TOPIC)
      const version = typeof value === 'string' ? Number.parseInt(value, 10) : 0
      this.#sim.checks?.observeState(cluster, { type: 'presence-seen', owner: member.instance, version })
    })
  }

  #setPresence(cluster: Cluster<M>, bytes: number): void {
    const version = ++this.#updates
    cluster.presence.set(TOPIC, `${version}`.padEnd(bytes, '.'))
    this.#sim.checks?.observeState(cluster, { type: 'presence-set', version, bytes })
  }

  /** Plays one round and schedules the next, until the step's time is over or its process has ended. */
  #fanOut(step: FanOutStep, sender: Cluster<M>): void {
    const sim = this.#sim
    const untilMs = step.atMs + step.forMs
    const round = async (): Promise<void> => {
      for (let left = step.count; left > 0 && sim.now < untilMs && canSend(sender); left--) {
        await this.#callAll(sender, step)
      }
      if (sim.now + step.everyMs < untilMs) sim.at(sim.now + step.everyMs, () => this.#fanOut(step, sender))
    }
    sim.tell(step.host, (cluster) => {
      if (cluster === sender) void round()
    })
  }

  async #callAll(cluster: Cluster<M>, { via, bytes }: FanOutStep): Promise<void> {
    if (via === 'publish') await this.#call(cluster, via, undefined, bytes)
    else if (via === 'presence') this.#setPresence(cluster, bytes)
    else await Promise.all(cluster.peers().map(async ({ name }) => this.#call(cluster, via, name, bytes)))
  }

  /** Never rejects: failures go to the checkers. */
  #call(
    cluster: Cluster<M>,
    call: TrackedMessage['call'],
    recipient: string | undefined,
    bytes: number,
  ): Promise<unknown> | void {
    const { name, instance } = cluster.self
    const id = this.#messages.length
    const message = { id, call, from: { name, instance }, to: recipient, bytes, atMs: this.#sim.now }
    this.#messages.push(message)
    const data = { simulated: message.id, padding: paddingOf(message) }
    const { to = '' } = message
    const failed = (cause: unknown): void =>
      this.#report(cluster, { type: 'failed', message, reason: messageOf(cause) })
    const replied = (reply: unknown): void =>
      this.#report(cluster, { type: 'replied', message, isIntact: matches(reply, message) })
    this.#report(cluster, { type: 'called', message })
    switch (message.call) {
      case 'send':
        return cluster.send(to, data) ? undefined : failed('send() returned false')
      case 'ask':
        return cluster.ask(to, data, { timeoutMs: ASK_TIMEOUT_MS }).then(replied, failed)
      case 'publish':
        return cluster.topic(TOPIC).publish(data).catch(failed)
      case 'broadcast':
        return cluster.broadcast(data).catch(failed)
      default:
        return message.call satisfies never
    }
  }

  /** Undefined for data that no such step sent. */
  #receive(cluster: Cluster<M>, data: unknown, from: string): TrackedMessage | undefined {
    const message =
      isObject(data) && typeof data['simulated'] === 'number' ? this.#messages[data['simulated']] : undefined
    if (message === undefined) return undefined
    this.#report(cluster, { type: 'received', message, isIntact: from === message.from.name && matches(data, message) })
    return message
  }

  #report(cluster: Cluster<M>, event: ApiEvent): void {
    this.#sim.checks?.observe(cluster, event)
  }
}

function kindOf(step: TrafficStep): string {
  return step.do === 'publish' ? (step.fanOut?.via ?? step.do) : step.do
}

function canSend<M>(cluster: Cluster<M>): boolean {
  return cluster.state === 'running' && !isObserver(cluster)
}

/** An observer is not on its own list, and can neither send nor subscribe. */
function isObserver<M>(cluster: Cluster<M>): boolean {
  return cluster.member(cluster.self.name)?.instance !== cluster.self.instance
}

/** Varies with the message and the position, so that misplaced fragments show. */
function paddingOf({ id, bytes }: TrackedMessage): string {
  let padding = ''
  while (padding.length < bytes) padding += `${id}:${padding.length}`.padEnd(128, '.')
  return padding.slice(0, bytes)
}

function matches(data: unknown, message: TrackedMessage): boolean {
  return isObject(data) && data['simulated'] === message.id && data['padding'] === paddingOf(message)
}

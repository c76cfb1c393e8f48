/** Plays the steps that send numbered messages. It uses only the public API, and reports what it sees to the checkers. */
import { isObject } from '../../src/checks.ts'
import type { Cluster } from '../../src/cluster/cluster.ts'
import { messageOf } from '../../src/errors.ts'
import type { ApiEvent, TrackedMessage } from '../checks/messages/events.ts'
import { isTraffic, type Step, type TrafficStep } from '../scenario/scenario.ts'
import type { Simulation } from '../simulation/simulation.ts'

const TOPIC = 'rollcall-sim'

/** Requests outlast every fault, so that a timeout cannot hide a lost reply. */
const ASK_TIMEOUT_MS = 0x7fff_ffff

export class Traffic<S, M> {
  readonly #sim: Simulation<S, M>
  /** The kinds of step to play. Handlers are added only for these, so other scenarios run undisturbed. */
  readonly #kinds: ReadonlySet<TrafficStep['do']>
  /** Index: id. Bound: the counts of the scenario's steps. Payloads are not kept. */
  readonly #messages: TrackedMessage[] = []

  constructor(sim: Simulation<S, M>, steps: readonly Step[]) {
    this.#sim = sim
    this.#kinds = new Set(steps.filter(isTraffic).map((step) => step.do))
    for (const host of sim.hosts) this.listen(host)
  }

  /** Must be called for each new process. */
  listen(host: string): void {
    if (this.#kinds.size === 0) return
    const cluster = this.#sim.cluster(host)
    cluster.on('message', ({ data, from, reply }) => {
      if (this.#receive(cluster, data, from.name)?.call === 'ask') reply(data)
    })
    if (!this.#kinds.has('publish') || isObserver(cluster)) return
    const topic = cluster.topic(TOPIC)
    topic.on('gap', ({ from }) => this.#report(cluster, { type: 'gap', from: from.name }))
    topic.subscribe((data, from) => void this.#receive(cluster, data, from.name))
  }

  begin(step: TrafficStep): void {
    if (!this.#kinds.has(step.do)) return
    const call = step.do === 'broadcasts' ? 'broadcast' : step.do
    const to = 'to' in step ? this.#sim.cluster(step.to).self.name : undefined
    this.#sim.tell(step.host, (cluster) => {
      const { name, instance } = cluster.self
      if (cluster.state !== 'running' || isObserver(cluster)) return
      for (let left = step.count; left > 0; left--) {
        const message = {
          id: this.#messages.length,
          call,
          from: { name, instance },
          to,
          bytes: step.bytes,
          atMs: this.#sim.now,
        } as const
        this.#messages.push(message)
        this.#call(cluster, message)
      }
    })
  }

  #call(cluster: Cluster<M>, message: TrackedMessage): void {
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
        return void cluster.ask(to, data, { timeoutMs: ASK_TIMEOUT_MS }).then(replied, failed)
      case 'publish':
        return void cluster.topic(TOPIC).publish(data).catch(failed)
      case 'broadcast':
        return void cluster.broadcast(data).catch(failed)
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

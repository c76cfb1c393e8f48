/** The service on every simulated host: an ordinary user of the public API, which notes what it sees. */
import type { Host, Simulation } from '../../../sim/index.ts'
import type { Observations } from './observations.ts'

type Burst = { readonly count: number; readonly bytes: number }

/** The payload of a `call` step. The responder of an `ask` works for `workMs` before it replies. */
export type Call =
  | (Burst & { readonly kind: 'ask'; readonly to: string; readonly replyBytes: number; readonly workMs: number })
  | (Burst & { readonly kind: 'send'; readonly to: string })
  | (Burst & { readonly kind: 'publish' | 'broadcast' })
  | { readonly kind: 'lease'; readonly voters: readonly string[]; readonly leaseMs: number }

export type LeaseCall = Extract<Call, { kind: 'lease' }>

export const CALL_KINDS: readonly string[] = ['ask', 'send', 'publish', 'broadcast', 'lease']

interface Payload {
  readonly kind: string
  readonly padding: string
  readonly replyBytes?: number
  readonly workMs?: number
}

const NAME = 'regressions'
const ASK_TIMEOUT_MS = 10_000

export class Service {
  readonly #sim: Simulation<Service>
  readonly #host: Host
  readonly #seen: Observations
  /** The replies to the requests in progress. */
  readonly #jobs = new Set<() => void>()
  #isDraining = false

  constructor(sim: Simulation<Service>, host: Host, seen: Observations, lease: LeaseCall | undefined) {
    this.#sim = sim
    this.#host = host
    this.#seen = seen
    const { cluster, name, signal } = host
    for (const method of ['ask', 'topic', 'lease']) {
      if (!(method in cluster)) throw new Error(`it has no cluster.${method}()`)
    }
    signal.addEventListener('abort', () => seen.ended(cluster))
    cluster.on('warning', ({ code }) => seen.add(`warning ${code}`))
    cluster.on('join', () => seen.joined())
    cluster.on('leave', (member, reason) => seen.removed(member, reason))
    cluster.on('message', ({ data, reply }) => this.#receive(data as Payload, reply))
    const topic = cluster.topic(NAME)
    topic.on('gap', () => seen.add('gaps'))
    topic.subscribe((_data, from) => seen.add('lost messages', from.name === name ? 0 : -1))
    // A voter votes from its start, but competes only after a call.
    if (lease?.voters.includes(name)) void this.#open(lease).release()
  }

  call(call: Call): void {
    if (this.#isDraining) return
    if (call.kind === 'lease') return this.#compete(call)
    for (let left = call.count; left > 0; left--) this.#send(call)
  }

  /** Replies to all open requests, as a worker does before it leaves. */
  drain(): void {
    this.#isDraining = true
    for (const finish of this.#jobs) finish()
  }

  /** A message counts as lost until it is received. */
  #send(call: Exclude<Call, LeaseCall>): void {
    const { cluster, name } = this.#host
    const seen = this.#seen
    const payload = { kind: call.kind, padding: '.'.repeat(call.bytes) }
    const others = this.#sim.running.filter((host) => host !== name).length
    switch (call.kind) {
      case 'ask': {
        const request = { ...payload, replyBytes: call.replyBytes, workMs: call.workMs }
        return seen.asked(cluster, cluster.ask(call.to, request, { timeoutMs: ASK_TIMEOUT_MS }))
      }
      case 'send':
        seen.add('lost messages')
        return void cluster.send(call.to, payload)
      case 'publish':
        seen.add('lost messages', others)
        return void cluster.topic(NAME).publish(payload).catch(ignore)
      case 'broadcast':
        seen.add('lost broadcasts', others)
        return void cluster.broadcast(payload).catch(ignore)
    }
  }

  #receive({ kind, replyBytes = 0, workMs = 0 }: Payload, reply: (data: unknown) => unknown): void {
    if (kind !== 'ask') return this.#seen.add(kind === 'broadcast' ? 'lost broadcasts' : 'lost messages', -1)
    const finish = (): void => {
      if (this.#jobs.delete(finish)) reply('.'.repeat(replyBytes))
    }
    this.#jobs.add(finish)
    if (workMs === 0 || this.#isDraining) return finish()
    const { name, signal } = this.#host
    this.#sim.at(this.#sim.now + workMs, () => {
      if (!signal.aborted && this.#jobs.has(finish)) inProcess(this.#sim, name, finish)
    })
  }

  #open({ voters, leaseMs }: LeaseCall) {
    return this.#host.cluster.lease(NAME, { voters, leaseMs })
  }

  #compete(call: LeaseCall): void {
    const { cluster } = this.#host
    this.#seen.competes(cluster)
    this.#open(call).on('gain', ({ signal }) => {
      this.#seen.holds(cluster, true)
      signal.addEventListener('abort', () => this.#seen.holds(cluster, false))
    })
  }
}

/** Runs code in the process of a host, after a stall if there is one. Does nothing if the process ends first. */
export function inProcess(sim: Simulation<Service>, host: string, code: (service: Service) => void): void {
  if (!sim.running.includes(host)) return
  sim.call(host, code).catch((error) => {
    if (error?.code === 'SIMULATION_STATE') return
    sim.at(sim.now, () => {
      throw error
    })
  })
}

/** A rejected message stays counted as lost. */
function ignore(): void {}

/**
 * Carries an adapter's bytes over three topics: events, heartbeats, and this member's inbox. Heartbeats are separate so
 * that missing one, as servers do while they start, is not reported as a gap in the events.
 */
import { createHash } from 'node:crypto'
import { type Cluster, type Member, RollcallError, type Topic } from '../../index.ts'
import type { Audience } from './contract.ts'

/** Half of what a topic carries, which leaves room for the header. */
const PART_BYTES = 512 * 1024
/** 8 MiB. */
const MAX_PARTS = 16

type Part = readonly [index: number, count: number, bytes: Uint8Array, audience?: Audience | undefined]

/** Stands for messages that the publisher dropped. */
const LOST = 'lost'

/** Takes the place of a promise, which would hold more memory than a small message. Messages can share one. */
export interface Outcome {
  readonly resolve?: () => void
  readonly reject: (cause: unknown) => void
}

/** A marker or an early part fails only when the member can no longer publish, which the parts around it report. */
const IGNORED: Outcome = { reject() {} }

export type Destination = 'events' | 'heartbeats' | { readonly member: string }

export interface BusListener {
  /** False if no client here belongs to it, so that the message need not be decoded. */
  hasAudience(audience: Audience): boolean
  onMessage(bytes: Buffer, from: Member): void
  onGap(from: Member, destination: Destination): void
  /** The result of {@link Bus.runsServer} for that peer has changed. */
  onServerChange(name: string): void
  /** The member has ended. */
  onClosed(): void
}

/** Inner key: a topic. Bound: the service's own calls. */
const buses = new WeakMap<object, Map<string, unknown>>()

export class Bus<M, D> {
  readonly #cluster: Cluster<M, D>
  readonly #name: string
  /** The latest destination, which most messages share. A handle and a hash cost more than a small message. */
  #latest: { readonly key: string; readonly topic: Topic<unknown, M> } | undefined
  /** The publishes that have not resolved, and who is told. Those that wait for a slow server share a promise. Bound: the topics' queues. */
  readonly #pending = new Map<Promise<void>, Set<Outcome>>()
  /** Whether each peer runs a server, from the first subscription on. Key: name. Bound: the members. */
  #peers: Map<string, boolean> | undefined
  /** This member's open Socket.IO servers on the topic. Bound: the service's own calls. */
  readonly #servers = new Set<object>()
  /** Bound: the servers. */
  readonly #listeners = new Set<BusListener>()
  #owesEarlyGap = false

  /** A member's users of one topic share a bus, so that their parts never interleave. Throws for an invalid name. */
  static of<M, D>(cluster: Cluster<M, D>, name: string): Bus<M, D> {
    cluster.topic(name)
    const byName = buses.getOrInsertComputed(cluster, () => new Map<string, unknown>())
    if (!byName.has(name)) byName.set(name, new Bus(cluster, name))
    return byName.get(name) as Bus<M, D>
  }

  private constructor(cluster: Cluster<M, D>, name: string) {
    this.#cluster = cluster
    this.#name = name
    // A handler for `close` would mute the member's warning of an end that nobody handles.
    void cluster.closedUnobserved.then(() => this.#listeners.forEach((listener) => listener.onClosed()))
  }

  setServer(server: object, isOpen: boolean): void {
    if (isOpen) this.#servers.add(server)
    else this.#servers.delete(server)
  }

  hasServerBesides(server: object): boolean {
    return this.#servers.size > Number(this.#servers.has(server))
  }

  /** Undefined until that peer has reported its subscriptions, which takes a round trip. */
  runsServer(name: string): boolean | undefined {
    return this.#peers?.get(name)
  }

  /** Returns a function that unsubscribes. */
  subscribe(listener: BusListener): () => void {
    // In this order, a server that can be asked can also be answered.
    const destinations: Destination[] = [{ member: this.#cluster.self.name }, 'events', 'heartbeats']
    const stops = destinations.map((destination) => this.#subscribeTo(destination, listener))
    this.#listeners.add(listener)
    if (this.#peers === undefined) this.#watchPeers()
    return () => {
      this.#listeners.delete(listener)
      stops.forEach((stop) => stop())
    }
  }

  /** Publishes for an emitter. A start that fails after the bind rejects no publish, so it is awaited here. */
  async emit(bytes: Buffer, audience: Audience | undefined): Promise<void> {
    if (this.#servers.size > 0) {
      const problem = `a server on this Cluster uses the topic ${JSON.stringify(this.#name)}, and an emitter cannot reach it or its clients`
      throw new RollcallError('ROLLCALL_OPTIONS', `Socket.IO emitter: ${problem}; use the server's io in its place`)
    }
    await new Promise<void>((resolve, reject) => this.publish(bytes, 'events', { resolve, reject }, audience))
    if (await this.#cluster.startOutcome) return
    const problem = 'the start ended before the member had joined, so the call may have reached no server'
    const cause = await this.#cluster.closedUnobserved
    throw new RollcallError('ROLLCALL_STATE', `Socket.IO emitter: ${problem}; await start() first`, { cause })
  }

  /** Throws if the message is too large. The outcome is rejected if the member cannot publish. */
  publish(bytes: Buffer, to: Destination, outcome: Outcome, audience?: Audience): void {
    const { length } = bytes
    const count = Math.ceil(length / PART_BYTES)
    if (count > MAX_PARTS) throw new RangeError(`it takes ${length} bytes; keep it within ${MAX_PARTS * PART_BYTES}`)
    for (let index = 0; index < count; index++) {
      const slice = count === 1 ? bytes : bytes.subarray(index * PART_BYTES, (index + 1) * PART_BYTES)
      const part: Part = audience === undefined ? [index, count, slice] : [index, count, slice, audience]
      this.#watch(this.#topic(to).publish(part), index === count - 1 ? outcome : IGNORED)
    }
  }

  /** Gives the receivers a gap for events that were dropped because the member could not publish yet. */
  markEarlyLoss(): void {
    if (this.#owesEarlyGap) return
    this.#owesEarlyGap = true
    void this.#cluster.startOutcome.then(() => this.#watch(this.#topic('events').publish(LOST), IGNORED))
  }

  /** Resolves once `leave()` would flush everything that was passed to {@link publish} so far. */
  async flushed(): Promise<void> {
    // During the start they wait for its end, which `leave()` brings about.
    if (this.#cluster.state !== 'starting') await Promise.allSettled(this.#pending.keys())
  }

  /** A reaction for each call would take more memory than a small message. */
  #watch(published: Promise<void>, outcome: Outcome): void {
    const known = this.#pending.get(published)
    if (known !== undefined) return void known.add(outcome)
    const outcomes = new Set([outcome])
    const settle = (tell: (outcome: Outcome) => void): void => {
      this.#pending.delete(published)
      outcomes.forEach(tell)
    }
    this.#pending.set(published, outcomes)
    void published.then(
      () => settle((each) => each.resolve?.()),
      (cause: unknown) => settle((each) => each.reject(cause)),
    )
  }

  /** A server subscribes to the heartbeats last, and nothing else does. */
  #watchPeers(): void {
    const peers = (this.#peers = new Map<string, boolean>())
    this.#topic('heartbeats').watchSubscribers((name, subscribes) => {
      if (subscribes === undefined) return void peers.delete(name)
      peers.set(name, subscribes)
      for (const listener of this.#listeners) listener.onServerChange(name)
    })
  }

  #subscribeTo(destination: Destination, listener: BusListener): () => void {
    const topic = this.#cluster.topic(this.#topicName(destination), { read: readPart })
    /** Key: the publisher's name. Bound: the members, with MAX_PARTS each. */
    const incomplete = new Map<string, Uint8Array[]>()
    const discard = (from: Member): void => void incomplete.delete(from.name)
    const onGap = ({ from }: { readonly from: Member }): void => {
      discard(from)
      listener.onGap(from, destination)
    }
    const unsubscribe = topic.subscribe((part, from) => {
      if (part === LOST) return onGap({ from })
      const [index, count, bytes, audience] = part
      const parts = index === 0 ? [] : incomplete.get(from.name)
      discard(from)
      // The beginning was lost in a gap, or published before this subscription.
      if (parts?.length !== index) return
      parts.push(bytes)
      if (parts.length < count) incomplete.set(from.name, parts)
      else if (!Array.isArray(audience) || listener.hasAudience(audience))
        listener.onMessage(count === 1 && Buffer.isBuffer(bytes) ? bytes : Buffer.concat(parts), from)
    })
    topic.on('gap', onGap)
    this.#cluster.onInternal('leave', discard)
    return () => {
      unsubscribe()
      topic.off('gap', onGap)
      this.#cluster.off('leave', discard)
    }
  }

  #topic(to: Destination): Topic<unknown, M> {
    const key = keyOf(to)
    if (this.#latest?.key !== key) this.#latest = { key, topic: this.#cluster.topic(this.#topicName(to)) }
    return this.#latest.topic
  }

  #topicName(destination: Destination): string {
    if (destination === 'events') return this.#name
    // Hashed, because the names together may be too long for a topic.
    return `adapter:${createHash('sha256')
      .update(JSON.stringify([this.#name, destination]))
      .digest('hex')
      .slice(0, 24)}`
  }
}

function keyOf(to: Destination): string {
  return typeof to === 'string' ? to : `member ${to.member}`
}

/** A member's last messages may be delivered after its `leave` event. */
export function isListed<M, D>(cluster: Cluster<M, D>, { name, instance }: Member): boolean {
  return cluster.member(name)?.instance === instance
}

function readPart(data: unknown): Part | typeof LOST {
  if (data === LOST) return data
  const [index, count, bytes]: unknown[] = Array.isArray(data) ? data : []
  if (typeof index === 'number' && typeof count === 'number' && count <= MAX_PARTS && bytes instanceof Uint8Array) {
    return data as Part
  }
  throw new TypeError('this topic is reserved for the adapter; publish other data on another')
}

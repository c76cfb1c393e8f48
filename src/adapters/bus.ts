/**
 * Carries an adapter's bytes over three topics: events, heartbeats, and this member's inbox. Heartbeats are separate so
 * that missing one, as servers do while they start, is not reported as a gap in the events.
 */
import { createHash } from 'node:crypto'
import type { Cluster, Member } from '../index.ts'

/** Half of what a topic carries, which leaves room for the header. */
const PART_BYTES = 512 * 1024
/** 8 MiB, half of what may be queued for one subscriber. */
const MAX_PARTS = 16

type Part = readonly [index: number, count: number, bytes: Uint8Array]

export type Destination = 'events' | 'heartbeats' | { readonly member: string }

export interface BusListener {
  onMessage(bytes: Buffer, from: Member): void
  onGap(from: Member, destination: Destination): void
}

export class Bus<M, D> {
  readonly #cluster: Cluster<M, D>
  readonly #name: string

  constructor(cluster: Cluster<M, D>, name: string) {
    this.#cluster = cluster
    this.#name = name
  }

  /** Returns a function that unsubscribes. */
  subscribe(listener: BusListener): () => void {
    // In this order, a server that can be asked can also be answered.
    const destinations: Destination[] = [{ member: this.#cluster.self.name }, 'events', 'heartbeats']
    const stops = destinations.map((destination) => this.#subscribeTo(destination, listener))
    return () => stops.forEach((stop) => stop())
  }

  /** The parts are queued within the call, so messages never interleave. */
  async publish(bytes: Buffer, to: Destination): Promise<void> {
    const count = Math.ceil(bytes.length / PART_BYTES)
    if (count > MAX_PARTS)
      throw new RangeError(`it takes ${bytes.length} bytes; keep it within ${MAX_PARTS * PART_BYTES}`)
    const topic = this.#cluster.topic(this.#topicName(to))
    await Promise.all(
      Array.from({ length: count }, (_, index) => {
        return topic.publish([
          index,
          count,
          bytes.subarray(index * PART_BYTES, (index + 1) * PART_BYTES),
        ] satisfies Part)
      }),
    )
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
    const unsubscribe = topic.subscribe(([index, count, bytes], from) => {
      const parts = index === 0 ? [] : incomplete.get(from.name)
      discard(from)
      // The beginning was lost in a gap, or published before this subscription.
      if (parts?.length !== index) return
      parts.push(bytes)
      if (parts.length < count) incomplete.set(from.name, parts)
      else listener.onMessage(Buffer.concat(parts), from)
    })
    topic.on('gap', onGap)
    this.#cluster.on('leave', discard)
    return () => {
      unsubscribe()
      topic.off('gap', onGap)
      this.#cluster.off('leave', discard)
    }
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

function readPart(data: unknown): Part {
  const [index, count, bytes]: unknown[] = Array.isArray(data) ? data : []
  if (typeof index === 'number' && typeof count === 'number' && count <= MAX_PARTS && bytes instanceof Uint8Array) {
    return [index, count, bytes]
  }
  throw new TypeError('this topic is reserved for the adapter; publish other data on another')
}

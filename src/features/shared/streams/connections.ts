import type { Backpressure } from '../../../protocol/layer.ts'
import type { PeerEvent } from '../../../protocol/outbox.ts'
import { BoundedMap } from '../../../protocol/tools/bounded-map.ts'
import type { Claim, Instance, Instant } from '../../../protocol/types.ts'
import type { Segment } from './codec.ts'
import { Connection, type Intake } from './connection.ts'
import type { Endpoint } from './endpoint.ts'
import { DEPARTED_LIMIT } from './limits.ts'

/** The table of connections: which one a name stands for, which have departed, and which are paused. */
export class Connections {
  readonly #endpoint: Endpoint<Connection>
  /** Key: name. Bound: the members and {@link DEPARTED_LIMIT}, as for the collections below. */
  readonly #current = new Map<string, Connection>()
  /** Longest gone first. Includes replaced instances, which may take their name back and retransmit. */
  readonly #departed = new BoundedMap<Instance, Connection>(DEPARTED_LIMIT, (oldest) => this.#forget(oldest))
  /** The names that the inbox has paused. */
  readonly #paused = new Set<string>()
  /** Those of them that were paused when this member began to leave. */
  #pausedSinceLeave = new Set<string>()
  /** Those that wait for the backpressure to end. Idle connections are left alone, so resuming sends them nothing. */
  readonly #held = new Set<Connection>()
  #pausesAll = false
  #isBlocked = false

  constructor(endpoint: Endpoint<Connection>) {
    this.#endpoint = endpoint
  }

  get isAnyPaused(): boolean {
    return this.#paused.size > 0 || this.#pausesAll
  }

  /** Whether the service is still working through messages that were acknowledged before the leave. */
  get hasUnhandledBacklog(): boolean {
    return this.#pausedSinceLeave.size > 0
  }

  /** Broadcasts have a pause without a connection. It does not count, since it does not stop their senders. */
  onLeave(): void {
    this.#pausedSinceLeave = this.#paused.intersection(this.#current)
  }

  get(name: string): Connection | undefined {
    return this.#current.get(name)
  }

  values(): Iterable<Connection> {
    return this.#current.values()
  }

  /** Creates it if there is none. */
  to(peer: Claim): Connection {
    return this.#current.getOrInsertComputed(peer.name, () => new Connection(this.#endpoint, peer))
  }

  hasDeparted(connection: Connection): boolean {
    return this.#departed.get(connection.peer.instance) === connection
  }

  markDeparted(connection: Connection, now: Instant): void {
    connection.onDeparted(now)
    this.#departed.set(connection.peer.instance, connection)
  }

  /** For a peer that was never listed. If it joins after all, its stream continues. */
  openDeparted(peer: Claim, now: Instant): void {
    this.#switchTo(peer, now)
    this.markDeparted(this.to(peer), now)
  }

  onPeer({ type, claim }: PeerEvent, now: Instant): void {
    if (type === 'join') this.#switchTo(claim, now)
    const connection = this.#current.get(claim.name)
    if (connection === undefined) return
    if (type === 'leave') {
      this.markDeparted(connection, now)
      connection.abort(now)
    } else {
      this.#departed.delete(connection.peer.instance)
      connection.onListed(claim)
      if (type === 'recover' || type === 'update') connection.onPeerAlive(now)
    }
    connection.flush(now)
  }

  /** Passes the segment to its connection, under any pause that applies. */
  deliver(connection: Connection, segment: Segment, now: Instant): void {
    if (this.#pausesAll) this.#held.add(connection)
    connection.onSegment(segment, this.#intakeFrom(connection.peer.name), now)
  }

  pause(name: string): void {
    this.#paused.add(name)
    this.#current.get(name)?.pause()
  }

  resume(name: string, now: Instant): void {
    this.#paused.delete(name)
    this.#pausedSinceLeave.delete(name)
    const connection = this.#current.get(name)
    if (connection !== undefined) this.#resume(connection, now)
  }

  /** Pauses all peers. That is independent of the inbox's pauses. */
  onBackpressure({ isBlocked, isPaused }: Backpressure, now: Instant): void {
    this.#isBlocked = isBlocked
    this.#pausesAll = isPaused
    if (isPaused) return
    for (const connection of this.#held) this.#resume(connection, now)
    this.#held.clear()
  }

  #intakeFrom(name: string): Intake {
    if (!this.#pausesAll && !this.#paused.has(name)) return 'open'
    return this.#isBlocked ? 'blocked' : 'paused'
  }

  #resume(connection: Connection, now: Instant): void {
    if (this.#paused.has(connection.peer.name)) return
    if (this.#pausesAll) return void this.#held.add(connection)
    connection.resume(now)
    connection.flush(now)
  }

  /** Sets aside the connection to another instance of that name, and restores this instance's if it has had one. */
  #switchTo({ name, instance }: Claim, now: Instant): void {
    const current = this.#current.get(name)
    const former = this.#departed.get(instance)
    const isReturning = former !== current && former?.peer.name === name
    if (!isReturning && current?.peer.instance === instance) return
    if (isReturning) this.#current.set(name, former)
    else this.#current.delete(name)
    current?.abort(now)
    current?.flush(now)
    if (!isReturning) return
    former.onReturned()
    // Its pause may have ended in the meantime.
    this.#resume(former, now)
  }

  #forget(connection: Connection): void {
    const { name } = connection.peer
    if (this.#current.get(name) === connection) this.#current.delete(name)
    this.#held.delete(connection)
    connection.close()
  }
}

/**
 * Reliable, ordered streams between instances, for other layers to use through channels (channel.ts).
 *
 * Each direction is a stream of its own. It opens with its first segment, without a handshake, is silent while idle,
 * and ends when the peer is removed. This layer passes each input to its connection (connection.ts).
 */
import type { Backpressure, Layer, LayerContext, LayerDefinition, Origin } from '../../../protocol/layer.ts'
import type { PeerEvent } from '../../../protocol/outbox.ts'
import type { Task } from '../../../protocol/schedule.ts'
import {
  type Address,
  type Claim,
  type Instant,
  type MessageKind,
  type Packet,
  type Sequence,
} from '../../../protocol/types.ts'
import { Forwarder } from '../routes/forwarder.ts'
import { Routes } from '../routes/routes.ts'
import { type Carrier, Channel, type ChannelHandlers, CHANNELS, ChannelsAccount, type Outgoing } from './channel.ts'
import { hasChunkOf } from './chunks.ts'
import {
  type CancelNotice,
  type QueuedNotice,
  type Segment,
  type Signal,
  signalTo,
  STREAM_BODIES,
  type StreamMessage,
} from './codec.ts'
import type { Connection } from './connection.ts'
import { Connections } from './connections.ts'
import { Draining } from './draining.ts'
import { Endpoint } from './endpoint.ts'
import type { StreamsCommand, StreamsEvent } from './events.ts'
import { LEAVE_BACKLOG_BYTES, SLICES_BIT } from './limits.ts'
import { OwedMessages } from './owed.ts'
import type { StallCause } from './stall-cause.ts'
import type { StreamStats } from './stats.ts'
import { UnlistedDatagrams, UnlistedSenders } from './unlisted.ts'

const NO_STATS: StreamStats = {
  queuedBytes: 0,
  reassemblyBytes: 0,
  retransmissions: 0,
  resets: 0,
  relayedPeers: 0,
  unreachablePeers: 0,
  forwarded: 0,
}

export const STREAMS: LayerDefinition<Streams> = {
  name: 'streams',
  bodies: STREAM_BODIES,
  featureBit: SLICES_BIT,
  initialStats: NO_STATS,
  create: (context, now) => new Streams(context, now),
}

export class Streams implements Layer<StreamsCommand, StreamMessage>, Task, Carrier {
  readonly tasks: readonly Task[]
  /** Leases use them too. */
  readonly routes: Routes
  readonly draining: Draining
  readonly #context: LayerContext<StreamsEvent>
  readonly #account: ChannelsAccount
  readonly #forwarder: Forwarder
  readonly #endpoint: Endpoint<Connection>
  readonly #connections: Connections
  readonly #unlisted = new UnlistedDatagrams<Segment>()
  readonly #senders: UnlistedSenders
  /** Defined once this member leaves. */
  #owed: OwedMessages | undefined
  #hasDeparted = false

  constructor(context: LayerContext<StreamsEvent>, now: Instant) {
    this.#context = context
    this.#account = new ChannelsAccount(context.memory.bytes)
    this.routes = new Routes(context, (name, at) => this.#connections.get(name)?.migrate(at), now)
    this.#endpoint = new Endpoint(context, this.routes, now)
    this.#connections = new Connections(this.#endpoint)
    this.draining = new Draining(this.#endpoint)
    this.#senders = new UnlistedSenders(context, (peer, at) => {
      this.#connections.openDeparted(peer, at)
      this.afterJoin(peer, at)
    })
    this.#forwarder = new Forwarder(context)
    this.relay(['stream'], now)
    this.tasks = [this.#endpoint.credit, this.routes, this.draining, this.#senders, this]
  }

  /** Also true while the service has not seen all that was acknowledged on its behalf. */
  get hasUnsent(): boolean {
    for (const { peer } of this.#endpoint.sending) if (!this.isSilent(peer.name)) return true
    return this.#connections.isAnyPaused
  }

  extendsLeave(patienceMs: number): boolean {
    for (const { backlogPeers } of this.#endpoint.channels.values())
      for (const name of backlogPeers) if (this.#connections.get(name)?.mayStillAnswer(patienceMs)) return true
    return this.#connections.hasUnhandledBacklog
  }

  owedMovedAt(patienceMs: number): number | undefined {
    return this.#owed?.movedAt(patienceMs)
  }

  /** Messages are acknowledged until the end, so the service must also get those that have come since the flush. */
  get hasUnhandled(): boolean {
    for (const connection of this.#connections.values()) if (connection.hasUnhandled) return true
    return false
  }

  lingers(patienceMs: number): boolean {
    for (const connection of this.#endpoint.sending) if (connection.mayStillAnswer(patienceMs)) return true
    return this.#connections.isAnyPaused
  }

  get stats(): StreamStats {
    const { channels, sending, counts } = this.#endpoint
    let queuedBytes = 0
    for (const { totalBytes } of channels.values()) queuedBytes += totalBytes
    let unreachablePeers = 0
    for (const { isUnreachable } of sending) if (isUnreachable) unreachablePeers++
    const { reassemblyBytes, retransmissions, resets } = counts
    const relayedPeers = this.routes.detours
    const { forwarded } = this.#forwarder
    return { queuedBytes, reassemblyBytes, retransmissions, resets, relayedPeers, unreachablePeers, forwarded }
  }

  /** The peers that have ignored several retries, and why. */
  get stalls(): readonly (readonly [name: string, cause: StallCause])[] {
    return [...this.#endpoint.sending].flatMap(({ peer, stallCause }) =>
      stallCause === undefined ? [] : [[peer.name, stallCause] as const],
    )
  }

  /** This member passes on other members' messages of these kinds. */
  relay(kinds: readonly MessageKind[], now: Instant): void {
    this.#forwarder.carry(kinds, now)
  }

  forwardTo(packet: Packet, from: Address, now: Instant): Address | undefined {
    return this.#forwarder.nextHop(packet, from, now)
  }

  open(number: number, handlers: ChannelHandlers): Channel {
    const channel = new Channel(number, handlers, this, this.#account)
    this.#endpoint.channels.set(number, channel)
    return channel
  }

  /** See {@link Connection.progressAt}, and likewise below. */
  progressAt(name: string): Instant | undefined {
    return this.#connections.get(name)?.progressAt
  }

  written(name: string): number {
    return this.#connections.get(name)?.written ?? 0
  }

  inFlightBytes(name: string): number {
    return this.#connections.get(name)?.inFlightBytes ?? 0
  }

  isSilent(name: string): boolean {
    return this.#connections.get(name)?.isSilent === true
  }

  mayStillAnswer(name: string, patienceMs: number): boolean {
    return this.#connections.get(name)?.mayStillAnswer(patienceMs) === true
  }

  unacknowledged(name: string): readonly Outgoing[] {
    return this.#connections.get(name)?.unacknowledged ?? []
  }

  isBehind(name: string, now: Instant): boolean {
    return this.#connections.get(name)?.isBehind(now) === true
  }

  /** Unreliable, so that it does not wait behind the stream. It takes the path of acknowledgements. */
  notify(name: string, notice: QueuedNotice | CancelNotice): void {
    const connection = this.#connections.get(name)
    if (connection === undefined || connection.isRefused) return
    this.#context.writer.bare(this.routes.returnHop(connection.peer), signalTo(connection.peer, notice))
  }

  enqueue(name: string, message: Outgoing, now: Instant): boolean {
    const entry = this.#context.members.get(name)
    if (entry?.shown === undefined || !entry.isListed) return false
    const connection = this.#connections.to(entry.shown)
    // The member table already shows a successor whose join the layers have yet to see.
    if (this.#connections.hasDeparted(connection)) return false
    const needsFlush = connection.write(message, entry.roundTrip, now)
    if (this.#owed !== undefined) connection.hurry()
    if (needsFlush) connection.flush(now)
    return true
  }

  discard(name: string, matches: (message: Outgoing) => boolean, now: Instant): readonly Outgoing[] {
    const connection = this.#connections.get(name)
    const discarded = connection?.discard(matches)
    if (discarded !== undefined) connection?.flush(now)
    return discarded ?? []
  }

  /** Keeps the stoppable messages for that peer in its queue, or lets them leave again. */
  setStopped(name: string, isStopped: boolean, now: Instant): void {
    const connection = this.#connections.get(name)
    connection?.setStopped(isStopped, now)
    if (this.#owed !== undefined) connection?.hurry()
    connection?.flush(now)
  }

  command(command: StreamsCommand, now: Instant): void {
    if (command.type === 'handled') {
      const connection = this.#connections.get(command.name)
      connection?.onHandled(command.checkpoint, command.waitedMs, now)
      connection?.flush(now)
    } else if (command.type === 'pause') this.#connections.pause(command.name)
    else this.#connections.resume(command.name, now)
  }

  onBackpressure(backpressure: Backpressure, now: Instant): void {
    this.#connections.onBackpressure(backpressure, now)
  }

  receive({ targetInstance, segment, ack, signal }: StreamMessage, origin: Origin, now: Instant): void {
    const { sender, home } = origin
    const { members, memberRules, counters } = this.#context
    if (!memberRules.isOwn(targetInstance)) {
      counters.ignored.misdirected++
      return
    }
    if (home === undefined) {
      if (segment !== undefined) this.#onUnlisted(origin, segment, now)
      counters.ignored.stranger++
      return
    }
    const peer = members.get(sender.name)?.shown as Claim
    if (signal !== undefined) return this.#onSignal(signal, origin, peer, now)
    const connection = this.#connections.to(peer)
    this.draining.onDatagram(peer.name, now)
    this.#owed?.noteWait(now)
    if (ack !== undefined) connection.onAck(ack, now)
    if (segment !== undefined) {
      this.routes.onRequest(origin)
      // The connection may be new.
      if (this.#hasDeparted) connection.onOwnDeparture()
      this.#connections.deliver(connection, segment, now)
    }
    // Its exit notice has overtaken this datagram.
    if (members.member(sender) === undefined) this.#connections.markDeparted(connection, now)
    connection.flush(now)
  }

  onPeer(event: PeerEvent, now: Instant): void {
    this.#owed?.noteWait(now)
    this.#connections.onPeer(event, now)
    this.draining.onPeer(event, now)
    this.#senders.onPeer(event)
    this.#forwarder.onPeer()
    this.routes.onPeer(event, now)
    if (event.type === 'leave') this.#endpoint.onPeerGone(event.claim.name)
  }

  onWakeUp(lateMs: number, now: Instant): void {
    this.#forwarder.onWakeUp(lateMs, now)
    this.#endpoint.onWakeUp(lateMs, now)
  }

  onPacket(name: string, now: Instant): void {
    const connection = this.#endpoint.sending.size === 0 ? undefined : this.#connections.get(name)
    if (connection?.isProbing !== true) return
    connection.onPeerAlive(now)
    connection.flush(now)
  }

  onRefused(sequence: Sequence): void {
    for (const connection of this.#endpoint.sending) connection.onRefused(sequence)
    this.draining.onRefused(sequence)
  }

  /** Delivers a newcomer's early segments, now that every layer knows of it. */
  afterJoin(peer: Claim, now: Instant): void {
    const segments = this.#unlisted.take(peer.instance)
    if (segments.length === 0) return
    const connection = this.#connections.to(peer)
    for (const { datagram: segment } of segments) this.#connections.deliver(connection, segment, now)
    connection.flush(now)
  }

  onLeave(now: Instant): void {
    this.#owed = new OwedMessages(this.#endpoint, this.#connections, now)
    this.#connections.onLeave()
    for (const channel of this.#endpoint.channels.values())
      if (channel.totalBytes > LEAVE_BACKLOG_BYTES) channel.markBacklog()
    for (const connection of this.#endpoint.sending) {
      connection.hurry()
      connection.flush(now)
    }
  }

  /** Peers stop waiting for acknowledgements once they know of the leave, and would count those messages as lost. */
  onDepart(now: Instant): void {
    this.#hasDeparted = true
    for (const connection of this.#connections.values()) {
      connection.acknowledge(now)
      connection.onOwnDeparture()
    }
  }

  onEnd(now: Instant): void {
    for (const connection of this.#endpoint.sending) connection.sendLastBurst(now)
    this.#owed?.onEnd(now)
    for (const connection of this.#connections.values()) connection.acknowledge(now)
  }

  earliest(): Instant | undefined {
    return this.#endpoint.deadlines.earliest()
  }

  duties(now: Instant): void {
    const { deadlines } = this.#endpoint
    this.#unlisted.expire(now)
    this.#owed?.noteWait(now)
    for (let due = deadlines.takeDue(now); due !== undefined; due = deadlines.takeDue(now)) {
      due.onTimeout(now)
      due.flush(now)
    }
  }

  #onSignal(signal: Signal, origin: Origin, peer: Claim, now: Instant): void {
    if (signal.type === 'stuck') return this.#endpoint.stalls.onNotice(peer, signal, now)
    if (signal.type === 'cancel')
      return this.#endpoint.channels.get(CHANNELS.cancellations)?.handlers.onMessage(peer, signal.frame, now)
    if (signal.type !== 'queued') return this.routes.onProbe(signal, origin, peer, now)
    for (const { handlers } of this.#endpoint.channels.values()) handlers.onQueued?.(peer, signal.counter)
  }

  #onUnlisted(origin: Origin, segment: Segment, now: Instant): void {
    // The rest of a run is retransmitted, and would multiply what an unverified sender can make this member hold.
    const first =
      segment.more === undefined ? segment : { ...segment, payload: segment.payload.slice(), more: undefined }
    this.#unlisted.add(origin.sender.instance, first, now)
    for (const [channel, { handlers }] of this.#endpoint.channels)
      if ([segment.payload, ...(segment.more ?? [])].some((payload) => hasChunkOf(channel, payload)))
        this.#senders.add(origin, now, handlers)
  }
}

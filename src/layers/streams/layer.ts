/**
 * Reliable, ordered streams between instances, for other layers to use through channels (channel.ts).
 *
 * Each direction is a stream of its own. It opens with its first segment, without a handshake, is silent while idle,
 * and ends when the peer is removed.
 */
import type { InboxCommand } from '../../client/inbox.ts'
import type { Backpressure, Layer, LayerContext, LayerDefinition, Origin } from '../../protocol/layer.ts'
import type { PeerEvent } from '../../protocol/outbox.ts'
import type { Task } from '../../protocol/schedule.ts'
import { lingerMs } from '../../protocol/settings/formulas.ts'
import { BoundedMap } from '../../protocol/tools/bounded-map.ts'
import { TokenBucket } from '../../protocol/tools/bucket.ts'
import { Deadlines } from '../../protocol/tools/deadlines.ts'
import {
  type Address,
  type Claim,
  hasFeature,
  type Instance,
  type Instant,
  later,
  type MessageKind,
  type Packet,
  sameAddress,
  saysBusy,
  type Sequence,
} from '../../protocol/types.ts'
import { DATAGRAM_LIMIT } from '../../wire/limits.ts'
import { FEATURES } from '../features.ts'
import { type Carrier, Channel, type ChannelHandlers, type Outgoing } from './channel.ts'
import { hasChunkOf, isFull } from './chunks.ts'
import {
  type Ack,
  type Segment,
  segmentCapacity,
  segmentsPerDatagram,
  STREAM_BODIES,
  type StreamMessage,
  successor,
} from './codec.ts'
import { CreditPool } from './credit.ts'
import type { StreamsEvent } from './events.ts'
import { Forwarder } from './forwarder.ts'
import {
  baseCredit,
  DEPARTED_LIMIT,
  DEPARTED_REASSEMBLY_MS,
  MAX_CREDIT,
  NO_PATH_MS,
  REASSEMBLY_LIMIT,
} from './limits.ts'
import { Receiver } from './receiver.ts'
import { Routes } from './routes.ts'
import { Sender } from './sender.ts'
import { RELAYED_SIZES, SharedWindow } from './shared-window.ts'
import type { StallCause } from './stall.ts'
import { causeOf, StallWatch } from './stall-watch.ts'
import type { StreamStats } from './stats.ts'
import { UnlistedDatagrams } from './unlisted.ts'

const NO_STATS: Required<StreamStats> = {
  queuedBytes: 0,
  reassemblyBytes: 0,
  retransmissions: 0,
  resets: 0,
  relayedPeers: 0,
  unreachablePeers: 0,
  forwarded: 0,
}
const NEVER = Infinity as Instant

/** The share of the probe timeout that a probe may spend queued behind data. */
const QUEUEING_SHARE = 0.4

/** The same for the queue that this member's own data builds up, and its limit, which leaves a request most of its timeout. */
const UPLINK_QUEUEING_SHARE = 0.25
const UPLINK_QUEUEING_LIMIT_MS = 250

/** Early probes that leave from a connected socket. The failure detector needs most of those sockets. */
const PORT_CHECKS_PER_SECOND = 20
const PORT_CHECK_BURST = 2

export const STREAMS: LayerDefinition<Streams> = {
  name: 'streams',
  bodies: STREAM_BODIES,
  featureBit: FEATURES.streams | FEATURES.relay | FEATURES.runs,
  initialStats: NO_STATS,
  create: (context, now) => new Streams(context, now),
}

type UnlistedWatcher = (origin: Origin, now: Instant) => void

interface Connection {
  peer: Claim
  sender: Sender<Outgoing> | undefined
  receiver: Receiver | undefined
  /** That of its path. */
  window: SharedWindow<Connection>
  /** The id of the latest outgoing stream. */
  stream: number
  /** Its entry in the deadlines, which may be early. */
  wakeAt: Instant
  /** For a departed peer: when its incomplete messages are dropped. */
  releaseAt: Instant
  /** When its latest datagram arrived. */
  heardAt?: Instant
  /** Identifies the refusal of an early probe. */
  portCheck?: Sequence
}

export class Streams implements Layer<InboxCommand, StreamMessage>, Task, Carrier {
  readonly tasks: readonly Task[]
  /** Leases use them too. */
  readonly routes: Routes
  readonly #context: LayerContext<StreamsEvent>
  readonly #forwarder: Forwarder
  readonly #stalls: StallWatch
  readonly #credit: CreditPool
  readonly #queueingTargetMs: number
  readonly #directWindow: SharedWindow<Connection>
  /** Key: the relay's name. Bound: the members. */
  readonly #relayWindows = new Map<string, SharedWindow<Connection>>()
  readonly #portChecks: TokenBucket
  readonly #unlisted = new UnlistedDatagrams<Segment>()
  /** Key: number. Bound: `CHANNELS`. */
  readonly #channels = new Map<number, Channel>()
  readonly #unlistedWatchers = new Map<number, UnlistedWatcher>()
  /** Key: name. Bound: the members and {@link DEPARTED_LIMIT}, as for the collections below. */
  readonly #connections = new Map<string, Connection>()
  /** Longest gone first. Includes replaced instances, which may take their name back and retransmit. */
  readonly #departed = new BoundedMap<Instance, Connection>(DEPARTED_LIMIT, (oldest) => this.#forget(oldest))
  readonly #sending = new Set<Connection>()
  readonly #paused = new Set<string>()
  /** Those that wait for the backpressure to end. Idle connections are left alone, so resuming sends them nothing. */
  readonly #held = new Set<Connection>()
  #pausesAll = false
  #isBlocked = false
  #isLeaving = false
  readonly #deadlines = new Deadlines<Connection>()
  readonly #counts = { ...NO_STATS }
  /** A new connection numbers its streams from here, above those of any that has been forgotten. */
  #streamsOpened = 0
  readonly #baseCredit = (): number => baseCredit(this.#context.members.peers.length)

  constructor(context: LayerContext<StreamsEvent>, now: Instant) {
    this.#context = context
    this.#credit = new CreditPool(QUEUEING_SHARE * context.settings.probeTimeoutMs, context.paths?.receiveBufferBytes)
    this.#queueingTargetMs = Math.min(UPLINK_QUEUEING_LIMIT_MS, UPLINK_QUEUEING_SHARE * context.settings.probeTimeoutMs)
    this.#directWindow = new SharedWindow(this.#queueingTargetMs)
    this.routes = new Routes(context, (name, at) => this.#onNewPath(name, at), now)
    this.#stalls = new StallWatch(context, this.routes, this.#channels)
    this.#forwarder = new Forwarder(context)
    this.relay(['stream'], now)
    this.#portChecks = new TokenBucket(PORT_CHECKS_PER_SECOND, PORT_CHECK_BURST, now)
    this.tasks = [this.#credit, this.routes, this]
  }

  /** Also true while the service has not seen all that was acknowledged on its behalf. */
  get hasUnsent(): boolean {
    for (const { peer } of this.#sending) if (!this.isSilent(peer.name)) return true
    return this.#paused.size > 0 || this.#pausesAll
  }

  get lingers(): boolean {
    const limitMs = lingerMs(this.#context.settings)
    for (const { sender } of this.#sending) {
      if (sender?.backoff.isRefused === false && sender.backoff.silentMs < limitMs) return true
    }
    return false
  }

  get stats(): StreamStats {
    let queuedBytes = 0
    for (const { totalBytes } of this.#channels.values()) queuedBytes += totalBytes
    let unreachablePeers = 0
    for (const { sender } of this.#sending) if ((sender?.stall?.elapsedMs ?? 0) >= NO_PATH_MS) unreachablePeers++
    const { forwarded } = this.#forwarder
    return { ...this.#counts, queuedBytes, relayedPeers: this.routes.detours, unreachablePeers, forwarded }
  }

  /** The peers that have ignored several retries, and why. */
  get stalls(): readonly (readonly [name: string, cause: StallCause])[] {
    return [...this.#sending].flatMap(({ peer, sender }) =>
      sender?.stall?.isSuspicious === true ? [[peer.name, causeOf(peer, sender)] as const] : [],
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
    const channel = new Channel(number, handlers, this)
    this.#channels.set(number, channel)
    return channel
  }

  /** Reports each segment on that channel whose sender is not listed, and may never be. */
  watchUnlisted(channel: number, notify: UnlistedWatcher): void {
    this.#unlistedWatchers.set(channel, notify)
  }

  /** Since when the peer has owed an acknowledgement without giving any; undefined if it owes none. */
  progressAt(name: string): Instant | undefined {
    const connection = this.#connections.get(name)
    if (connection?.sender?.isIdle !== false) return undefined
    // Waiting for its turn is not the peer's fault.
    return connection.window.isWaiting(connection) ? connection.window.progressAt : connection.sender.progressAt
  }

  /** When the latest stream datagram of that peer arrived, even after it has left. */
  heardAt(name: string): Instant | undefined {
    return this.#connections.get(name)?.heardAt
  }

  /** An upper bound. */
  inFlightBytes(name: string): number {
    return (this.#connections.get(name)?.sender?.inFlight ?? 0) * DATAGRAM_LIMIT
  }

  /** Whether the peer ignores its stream, and has not announced that its service is blocked. */
  isSilent(name: string): boolean {
    const connection = this.#connections.get(name)
    return connection?.sender?.backoff.isSilent === true && !saysBusy(connection.peer)
  }

  enqueue(name: string, message: Outgoing, now: Instant): boolean {
    const { members, memberRules } = this.#context
    const entry = members.get(name)
    if (entry?.shown === undefined || !entry.isListed || !hasFeature(entry.shown, FEATURES.streams)) return false
    const connection = this.#connectionTo(entry.shown)
    // The table already shows a successor whose join the layers have yet to see.
    if (this.#departed.get(connection.peer.instance) === connection) return false
    if (connection.sender === undefined) {
      this.#streamsOpened++
      connection.stream = successor(connection.stream)
      connection.sender = new Sender(
        connection.stream,
        segmentCapacity(memberRules.self.name),
        entry.roundTrip,
        now,
        this.#baseCredit,
      )
      this.#limitRuns(connection)
    }
    connection.sender.write(message, now)
    if (this.#isLeaving) connection.sender.backoff.hint(NEVER)
    this.#flush(connection, now)
    return true
  }

  discard(name: string, matches: (message: Outgoing) => boolean, now: Instant): readonly Outgoing[] {
    const connection = this.#connections.get(name)
    if (connection?.sender === undefined) return []
    const discarded = connection.sender.discard(matches)
    this.#flush(connection, now)
    return discarded
  }

  command({ type, name }: InboxCommand, now: Instant): void {
    const connection = this.#connections.get(name)
    if (type === 'pause') {
      this.#paused.add(name)
      return connection?.receiver?.pause()
    }
    this.#paused.delete(name)
    this.#resume(connection, now)
  }

  /** Pauses all peers. That is independent of the inbox's pauses. */
  onBackpressure({ isBlocked, isPaused }: Backpressure, now: Instant): void {
    this.#isBlocked = isBlocked
    this.#pausesAll = isPaused
    if (isPaused) return
    for (const connection of this.#held) this.#resume(connection, now)
    this.#held.clear()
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
    if (signal?.type === 'stuck') return this.#stalls.onNotice(peer, signal, now)
    if (signal !== undefined) return this.routes.onProbe(signal, origin, peer, now)
    const connection = this.#connectionTo(peer)
    connection.heardAt = now
    if (ack !== undefined) this.#onAck(connection, ack, now)
    if (segment !== undefined) {
      this.routes.onRequest(origin)
      this.#onSegment(connection, segment, now)
    }
    // Its exit notice has overtaken this datagram.
    if (members.member(sender) === undefined) this.#markDeparted(connection, now)
    this.#flush(connection, now)
  }

  onPeer(event: PeerEvent, now: Instant): void {
    this.#updateConnection(event, now)
    this.#forwarder.onPeer()
    this.routes.onPeer(event, now)
    if (event.type !== 'leave') return
    this.#stalls.onLeave(event.claim.name)
    this.#relayWindows.delete(event.claim.name)
  }

  onWakeUp(lateMs: number, now: Instant): void {
    this.#forwarder.onWakeUp(lateMs, now)
    this.#directWindow.onWakeUp(lateMs, now)
  }

  onPacket(name: string, now: Instant): void {
    const connection = this.#sending.size === 0 ? undefined : this.#connections.get(name)
    if (connection?.sender === undefined || connection.sender.backoff.unanswered === 0) return
    connection.sender.backoff.onPeerAlive(now)
    this.#flush(connection, now)
  }

  onRefused(sequence: Sequence): void {
    for (const { portCheck, sender } of this.#sending) if (portCheck === sequence) sender?.backoff.onRefused()
  }

  /** Delivers a newcomer's early segments, now that every layer knows of it. */
  afterJoin(peer: Claim, now: Instant): void {
    const segments = this.#unlisted.take(peer.instance)
    if (segments.length === 0) return
    const connection = this.#connectionTo(peer)
    for (const { datagram: segment } of segments) this.#onSegment(connection, segment, now)
    this.#flush(connection, now)
  }

  /** Little time is left, so probes no longer back off. */
  onLeave(now: Instant): void {
    this.#isLeaving = true
    for (const connection of this.#sending) {
      connection.sender?.backoff.hint(NEVER)
      this.#flush(connection, now)
    }
  }

  /** Peers stop waiting for acknowledgements once they know of the leave, and would count those messages as lost. */
  onDepart(now: Instant): void {
    for (const connection of this.#connections.values()) this.#transmit(connection, undefined, now)
  }

  onEnd(now: Instant): void {
    for (const connection of this.#sending) {
      const inUse = [...this.#channels.values()].filter((channel) => channel.queuedBytes(connection.peer.name) > 0)
      const limit = Math.max(MAX_CREDIT, ...inUse.map(({ handlers }) => handlers.lastBurst ?? 0))
      for (const segment of connection.sender?.lastBurst(limit, now) ?? []) this.#transmit(connection, segment, now)
    }
    this.onDepart(now)
  }

  earliest(): Instant | undefined {
    return this.#deadlines.earliest()
  }

  duties(now: Instant): void {
    this.#unlisted.expire(now)
    for (let due = this.#deadlines.takeDue(now); due !== undefined; due = this.#deadlines.takeDue(now)) {
      due.wakeAt = NEVER
      if (now >= due.releaseAt) this.#releaseIncomplete(due)
      this.#flush(due, now)
    }
  }

  #updateConnection({ type, claim }: PeerEvent, now: Instant): void {
    if (type === 'join') this.#switchTo(claim, now)
    const connection = this.#connections.get(claim.name)
    if (connection === undefined) return
    if (type === 'leave') {
      this.#markDeparted(connection, now)
      this.#abort(connection, now)
    } else {
      // An update may bring a new address, or a new instance of the same process. The streams continue.
      this.#departed.delete(connection.peer.instance)
      const hasMoved = !sameAddress(connection.peer.address, claim.address)
      connection.peer = claim
      if (hasMoved) this.#limitRuns(connection)
      connection.releaseAt = NEVER
      if (type === 'recover' || type === 'update') connection.sender?.backoff.onPeerAlive(now)
    }
    this.#flush(connection, now)
  }

  #connectionTo(peer: Claim): Connection {
    let connection = this.#connections.get(peer.name)
    if (connection === undefined) {
      connection = {
        peer,
        sender: undefined,
        receiver: undefined,
        window: this.#windowFor(peer.name),
        stream: this.#streamsOpened,
        wakeAt: NEVER,
        releaseAt: NEVER,
      }
      this.#connections.set(peer.name, connection)
    }
    return connection
  }

  #windowFor(name: string): SharedWindow<Connection> {
    const relay = this.routes.relayOf(name)
    if (relay === undefined) return this.#directWindow
    const window = this.#relayWindows.get(relay) ?? new SharedWindow(this.#queueingTargetMs, RELAYED_SIZES)
    this.#relayWindows.set(relay, window)
    return window
  }

  #onNewPath(name: string, now: Instant): void {
    const connection = this.#connections.get(name)
    if (connection === undefined) return
    const former = connection.window
    former.update(connection, 0, false, false)
    connection.window = this.#windowFor(name)
    connection.sender?.onNewPath()
    this.#limitRuns(connection)
    this.#flush(connection, now)
    if (former.next !== undefined) this.#flush(former.next, now)
  }

  /** Nothing is known about the path through a relay. */
  #limitRuns({ peer, sender }: Connection): void {
    const {
      paths,
      memberRules: { self },
    } = this.#context
    if (sender === undefined || paths === undefined || !hasFeature(peer, FEATURES.runs)) return
    const bytes = this.routes.isBroken(peer.name) ? 0 : paths.datagramBytes(self.address.host, peer.address.host)
    sender.runLength.limit = segmentsPerDatagram(bytes, segmentCapacity(self.name))
  }

  /** Sets aside the connection to another instance of that name, and restores this instance's if it has had one. */
  #switchTo({ name, instance }: Claim, now: Instant): void {
    const current = this.#connections.get(name)
    const former = this.#departed.get(instance)
    const isReturning = former !== current && former?.peer.name === name
    if (!isReturning && current?.peer.instance === instance) return
    if (isReturning) this.#connections.set(name, former)
    else this.#connections.delete(name)
    if (current !== undefined) {
      this.#abort(current, now)
      this.#flush(current, now)
    }
    // Its pause may have ended in the meantime.
    if (isReturning) this.#resume(former, now)
  }

  #resume(connection: Connection | undefined, now: Instant): void {
    if (connection === undefined || this.#paused.has(connection.peer.name)) return
    if (this.#pausesAll) return void this.#held.add(connection)
    connection.receiver?.resume(now)
    this.#flush(connection, now)
  }

  #onUnlisted(origin: Origin, segment: Segment, now: Instant): void {
    // The rest of a run is retransmitted, and would multiply what an unverified sender can make this member hold.
    const first =
      segment.more === undefined ? segment : { ...segment, payload: segment.payload.slice(), more: undefined }
    this.#unlisted.add(origin.sender.instance, first, now)
    for (const [channel, notify] of this.#unlistedWatchers)
      if ([segment.payload, ...(segment.more ?? [])].some((payload) => hasChunkOf(channel, payload)))
        notify(origin, now)
  }

  #onAck(connection: Connection, ack: Ack, now: Instant): void {
    const { sender } = connection
    if (sender === undefined) return
    const outcome = sender.onAck(ack, now)
    const mtu = this.#context.paths?.mtu
    if (mtu !== undefined && sender.runLength.takeAlarm())
      this.#context.emit({ type: 'narrow', name: connection.peer.name, mtu })
    connection.window.onAcknowledged(connection, sender.inFlight, sender.takeSample(), now)
    if (outcome !== 'reset') return this.#settle(connection, outcome, 'onDelivered', now)
    this.#counts.resets++
    connection.stream = ack.stream
    this.#abort(connection, now)
  }

  #onSegment(connection: Connection, segment: Segment, now: Instant): void {
    const { peer } = connection
    const receiver = (connection.receiver ??= new Receiver(segment.stream))
    if (this.#pausesAll) this.#held.add(connection)
    const isPaused = this.#pausesAll || this.#paused.has(peer.name)
    if (isPaused) receiver.pause()
    const heldBefore = receiver.heldBytes
    const messages = receiver.onSegment(segment, now)
    // A sender takes an answered probe for progress, and a publisher would wait for as long as the block lasts.
    if (isPaused && this.#isBlocked && segment.payload.length === 0) receiver.withholdAck()
    this.#counts.reassemblyBytes += receiver.heldBytes - heldBefore
    if (this.#counts.reassemblyBytes > REASSEMBLY_LIMIT) this.#releaseIncomplete(connection)
    const fullSegments = segment.more?.length ?? Number(isFull(segment.payload, segmentCapacity(peer.name)))
    this.#credit.onSegment(peer.name, segment.urgent, fullSegments, now)
    for (const { channel, data } of messages) this.#channels.get(channel)?.handlers.onMessage(peer, data, now)
  }

  /** Serves the connection, and then those that wait for the room that it may have freed. */
  #flush(connection: Connection, now: Instant): void {
    for (let next: Connection | undefined = connection; next !== undefined; next = connection.window.next)
      this.#serve(next, now)
  }

  /** Sends what may leave now, and registers the connection's next deadline. */
  #serve(connection: Connection, now: Instant): void {
    const { sender, receiver, window } = connection
    const firstNew = sender?.nextSequence ?? 0
    const stalledMs = sender?.stall?.elapsedMs ?? 0
    const allowance = window.allowance(connection, now)
    for (let left = allowance; ;) {
      const segment = sender?.poll(now, left)
      if (segment === undefined) break
      left -= 1 + (segment.more?.length ?? 0)
      if (segment.sequence < firstNew) this.#counts.retransmissions++
      this.#transmit(connection, segment, now)
    }
    window.update(connection, sender?.inFlight ?? 0, sender?.isReady ?? false, allowance > 0)
    const earlyProbe = sender?.pollEarlyProbe(now)
    if (earlyProbe !== undefined) this.#probeEarly(connection, earlyProbe, now)
    if (sender?.stall !== undefined && sender.stall.elapsedMs > stalledMs)
      this.#stalls.onRetry(connection.peer, sender, sender.stall, now)
    if (receiver !== undefined && receiver.ackAt <= now) this.#transmit(connection, undefined, now)
    if (sender?.isIdle === false) this.#sending.add(connection)
    else this.#sending.delete(connection)
    const wakeAt = Math.min(sender?.deadline ?? NEVER, receiver?.ackAt ?? NEVER, connection.releaseAt) as Instant
    // Deadlines move back with each datagram, and waking early is cheaper than updating the heap each time.
    if (wakeAt !== NEVER && wakeAt >= connection.wakeAt) return
    connection.wakeAt = wakeAt
    if (wakeAt === NEVER) this.#deadlines.delete(connection)
    else this.#deadlines.set(connection, wakeAt)
  }

  /** Sends the segment and any acknowledgement that is owed, in one datagram if they fit and take the same path. */
  #transmit({ peer, receiver }: Connection, segment: Segment | undefined, now: Instant): void {
    const { writer } = this.#context
    const ack =
      receiver === undefined || receiver.ackAt === NEVER
        ? undefined
        : receiver.takeAck(this.#credit.creditFor(peer.name, this.#baseCredit()), now, this.#credit.bytesFor(peer.name))
    if (segment === undefined && ack === undefined) return
    const message: StreamMessage = { kind: 'stream', targetInstance: peer.instance, segment, ack }
    if (ack === undefined) return writer.bare(this.routes.nextHop(peer), message)
    const back = this.routes.returnHop(peer)
    if (segment === undefined) return writer.bare(back, message)
    const to = this.routes.nextHop(peer)
    if (sameAddress(to, back) && (segment.more !== undefined || writer.fits(message))) return writer.bare(to, message)
    writer.bare(back, { ...message, segment: undefined })
    writer.bare(to, { ...message, ack: undefined })
  }

  /** Only a connected socket learns that the peer's port is closed. On a broken link, a firewall may say the same. */
  #probeEarly(connection: Connection, segment: Segment, now: Instant): void {
    const { settings, sequences, writer } = this.#context
    const { name, address, instance: targetInstance } = connection.peer
    const checksPort = settings.rules.refusals && !this.routes.isBroken(name) && this.#portChecks.take(now)
    if (!checksPort) return this.#transmit(connection, segment, now)
    connection.portCheck ??= sequences.next()
    writer.sendConnected(address, { kind: 'stream', targetInstance, segment, ack: undefined }, connection.portCheck, [])
  }

  #abort(connection: Connection, now: Instant): void {
    const lost = connection.sender?.abort() ?? []
    connection.sender = undefined
    this.#settle(connection, lost, 'onLost', now)
  }

  #settle({ peer }: Connection, messages: readonly Outgoing[], outcome: 'onDelivered' | 'onLost', now: Instant): void {
    if (messages.length === 0) return
    for (const channel of this.#channels.values()) {
      const released = channel.release(peer.name, messages)
      if (released.length > 0) channel.handlers[outcome](peer, released, now)
    }
  }

  #markDeparted(connection: Connection, now: Instant): void {
    connection.releaseAt = later(now, Math.max(DEPARTED_REASSEMBLY_MS, lingerMs(this.#context.settings)))
    this.#departed.set(connection.peer.instance, connection)
  }

  #releaseIncomplete(connection: Connection): void {
    const { receiver } = connection
    connection.releaseAt = NEVER
    if (receiver === undefined || receiver.heldBytes === 0) return
    this.#counts.reassemblyBytes -= receiver.heldBytes
    receiver.reset()
  }

  #forget(connection: Connection): void {
    this.#releaseIncomplete(connection)
    const { name } = connection.peer
    if (this.#connections.get(name) === connection) this.#connections.delete(name)
    this.#held.delete(connection)
    this.#sending.delete(connection)
    connection.window.update(connection, 0, false, false)
    this.#deadlines.delete(connection)
  }
}

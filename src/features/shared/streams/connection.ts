import type { RoundTrip } from '../../../protocol/detection/round-trip.ts'
import type { SliceInlet } from '../../../protocol/layer.ts'
import { lingerMs } from '../../../protocol/settings/formulas.ts'
import { type Claim, type Instant, later, sameAddress, saysBusy, type Sequence } from '../../../protocol/types.ts'
import { DATAGRAM_LIMIT } from '../../../wire/limits.ts'
import type { Outgoing } from './channel.ts'
import { isFull } from './chunks.ts'
import { type Ack, type Segment, segmentCapacity, segmentsPerDatagram, type StreamMessage, successor } from './codec.ts'
import type { Endpoint } from './endpoint.ts'
import { type Checkpoint, Grant } from './grant.ts'
import { CREDIT_LIFETIME_MS, DEPARTED_REASSEMBLY_MS, MAX_CREDIT, NO_PATH_MS, REASSEMBLY_LIMIT } from './limits.ts'
import { NO_FLIGHT } from './path.ts'
import { Receiver } from './receiver.ts'
import { Sender } from './sender.ts'
import type { SharedWindow } from './shared-window.ts'
import type { StallCause } from './stall-cause.ts'
import { causeOf } from './stall-watch.ts'

const NEVER = Infinity as Instant

/** Whether the service takes a peer's messages. While it is `blocked`, nobody knows when it will again. */
export type Intake = 'open' | 'paused' | 'blocked'

/**
 * The two streams between this member and one instance of a peer.
 *
 * Inputs change only its state. The caller then calls {@link Connection.flush}, so that several share one datagram.
 */
export class Connection {
  readonly #endpoint: Endpoint<Connection>
  #peer: Claim
  #sender: Sender<Outgoing> | undefined
  #receiver: Receiver | undefined
  readonly #isBlocked = (): boolean => saysBusy(this.#endpoint.context.memberRules.self)
  #grant = new Grant(this.#isBlocked)
  /** Lets the peer send slices, from its first full segment on. */
  #inlet: SliceInlet | undefined
  /** Whether the next acknowledgement offers that. Peers that send only short messages are spared its bytes. */
  #owesOffer = false
  /** When the peer last granted no credit. */
  #deniedAt = -Infinity
  /** That of its path. */
  #window: SharedWindow<Connection>
  /** The id of the latest outgoing stream. */
  #stream: number
  #written = 0
  /** Its entry in the deadlines, which may be early. */
  #wakeAt = NEVER
  /** For a departed peer: when its incomplete messages are dropped. */
  #releaseAt = NEVER
  /** Identifies the refusal of an early probe. */
  #portCheck: Sequence | undefined

  constructor(endpoint: Endpoint<Connection>, peer: Claim) {
    this.#endpoint = endpoint
    this.#peer = peer
    this.#window = endpoint.windowFor(peer.name)
    // Above the ids of any connection that has been forgotten.
    this.#stream = endpoint.counts.streamsOpened
  }

  get peer(): Claim {
    return this.#peer
  }

  /** Since when the peer has owed an acknowledgement without giving any; undefined if it owes none. */
  get progressAt(): Instant | undefined {
    if (this.#sender?.isIdle !== false) return undefined
    // Waiting for its turn is not the peer's fault.
    return this.#window.isWaiting(this) ? this.#window.progressAt : this.#sender.progressAt
  }

  /** How many messages have been queued for the peer, on all channels. */
  get written(): number {
    return this.#written
  }

  /** See {@link Sender.unsent}. */
  get unsent(): readonly Outgoing[] {
    return this.#sender?.unsent ?? []
  }

  get unacknowledged(): readonly Outgoing[] {
    return this.#sender?.unacknowledged ?? []
  }

  /** An upper bound. */
  get inFlightBytes(): number {
    return (this.#sender?.flight.segments ?? 0) * DATAGRAM_LIMIT
  }

  /** Whether a probe has gone unanswered. */
  get isProbing(): boolean {
    return this.#sender !== undefined && this.#sender.backoff.unanswered > 0
  }

  /** Whether the peer ignores its stream, and has not announced that its service is blocked. */
  get isSilent(): boolean {
    return this.#sender?.backoff.isSilent === true && !saysBusy(this.#peer)
  }

  /** The peer's port is closed. Each further datagram would use up ICMP replies that the failure detector needs. */
  get isRefused(): boolean {
    return this.#sender?.backoff.isRefused === true
  }

  /** Whether a member that leaves should still wait for the peer. */
  mayStillAnswer(patienceMs: number): boolean {
    const backoff = this.#sender?.backoff
    return backoff?.isRefused === false && backoff.silentMs < patienceMs
  }

  /** After {@link Connection.onOwnDeparture}: whether the service has yet to get a message that was acknowledged. */
  get hasUnhandled(): boolean {
    return this.#grant.awaitsCheckpoint
  }

  get isUnreachable(): boolean {
    return (this.#sender?.stall?.stuckMs ?? 0) >= NO_PATH_MS
  }

  /** Defined once the peer has ignored several retries. */
  get stallCause(): StallCause | undefined {
    return this.#sender?.stall?.isSuspicious === true ? causeOf(this.#peer, this.#sender) : undefined
  }

  /** Whether the peer's handlers set the pace of the stream, rather than the path or a blocked service. */
  isBehind(now: Instant): boolean {
    return now - this.#deniedAt < CREDIT_LIFETIME_MS && !saysBusy(this.#peer)
  }

  /** Returns whether a flush is due. `roundTrip` is the failure detector's estimate, from which a new stream starts. */
  write(message: Outgoing, roundTrip: RoundTrip | undefined, now: Instant): boolean {
    const sender = this.#sender ?? this.#openStream(roundTrip, now)
    this.#written++
    return sender.write(message, now)
  }

  /** It ends with the stream. */
  setStopped(isStopped: boolean, now: Instant): void {
    this.#sender?.setStopped(isStopped, now)
  }

  /** Undefined if no stream is open. */
  discard(matches: (message: Outgoing) => boolean): readonly Outgoing[] | undefined {
    return this.#sender?.discard(matches)
  }

  /** Ends the outgoing stream, and reports its messages as lost. The next message opens a new one. */
  abort(now: Instant): void {
    const lost = this.#sender?.abort() ?? []
    this.#sender = undefined
    this.#window.remove(this)
    this.#settle(lost, 'onLost', now)
  }

  /** Probes no longer back off, and the peer's handlers no longer set the pace. */
  hurry(): void {
    this.#sender?.onLeave()
  }

  /** Grants no credit until {@link Connection.resume}. */
  pause(): void {
    this.#grant.setPaused(true)
  }

  resume(now: Instant): void {
    this.#grant.setPaused(false)
    this.#receiver?.acknowledgeAt(now)
  }

  /** Hands the messages that it completes to their channels. */
  onSegment(segment: Segment, intake: Intake, now: Instant): void {
    const { channels, counts, credit } = this.#endpoint
    const peer = this.#peer
    const receiver = (this.#receiver ??= new Receiver(segment.stream, () => this.#grant.admit()))
    if (intake !== 'open') this.pause()
    const heldBefore = receiver.heldBytes
    const messages = receiver.onSegment(segment, now)
    // A sender takes an answered probe for progress, and a publisher would wait for as long as the block lasts.
    if (intake === 'blocked' && segment.payload.length === 0) receiver.acknowledgeAt(NEVER)
    counts.reassemblyBytes += receiver.heldBytes - heldBefore
    if (counts.reassemblyBytes > REASSEMBLY_LIMIT) this.#releaseIncomplete()
    const fullSegments = segment.more?.length ?? Number(isFull(segment.payload, segmentCapacity(peer.name)))
    if (fullSegments > 0) this.#owesOffer = true
    credit.onSegment(peer.name, segment.urgent, fullSegments, now)
    for (const { channel, data } of messages) channels.get(channel)?.handlers.onMessage(peer, data, now)
    this.#grant.add(messages, fullSegments, now)
    this.#emitCheckpoint()
  }

  onHandled(checkpoint: Checkpoint, waitedMs: number, now: Instant): void {
    this.#grant.onHandled(checkpoint, waitedMs, now)
    this.#emitCheckpoint()
    if (this.#grant.hasReopened) this.#receiver?.acknowledgeAt(now)
  }

  /** Its checkpoints went to the instance that had the name in the meantime. */
  onReturned(): void {
    this.#grant = new Grant(this.#isBlocked)
  }

  onPeerAlive(now: Instant): void {
    this.#sender?.backoff.onPeerAlive(now)
  }

  onRefused(sequence: Sequence): void {
    if (sequence === this.#portCheck) this.#sender?.backoff.onRefused()
  }

  /** The claim may bring a new address, or a new instance of the same process. The streams continue. */
  onListed(peer: Claim): void {
    const hasMoved = !sameAddress(this.#peer.address, peer.address)
    this.#peer = peer
    if (hasMoved) this.#limitRuns()
    this.#releaseAt = NEVER
  }

  onDeparted(now: Instant): void {
    this.#releaseAt = later(now, Math.max(DEPARTED_REASSEMBLY_MS, lingerMs(this.#endpoint.context)))
  }

  /** Its entry in the deadlines has been taken. */
  onTimeout(now: Instant): void {
    this.#wakeAt = NEVER
    if (now >= this.#releaseAt) this.#releaseIncomplete()
  }

  /** Moves to the window of the peer's new path, and flushes both windows. */
  migrate(now: Instant): void {
    const former = this.#window
    former.remove(this)
    this.#window = this.#endpoint.windowFor(this.#peer.name)
    this.#sender?.onNewPath()
    this.#limitRuns()
    this.flush(now)
    former.next?.flush(now)
  }

  /** Sends what may leave now, and then serves the connections that wait for the room that this one may have freed. */
  flush(now: Instant): void {
    this.#serve(now)
    for (const late of this.#window.takeBaseProbes(now)) late.#transmit(late.#sender?.probeBase(now), now)
    for (let next = this.#window.next; next !== undefined; next = this.#window.next) next.#serve(now)
  }

  /** Sends the acknowledgement that is owed, if any, without its delay. */
  acknowledge(now: Instant): void {
    this.#transmit(undefined, now)
  }

  /** This member announces its leave. */
  onOwnDeparture(): void {
    this.#grant.onDepart()
    this.#emitCheckpoint()
  }

  /** For a member that is ending and cannot wait for credit. */
  sendLastBurst(now: Instant): void {
    const inUse = [...this.#endpoint.channels.values()].filter((channel) => channel.queuedBytes(this.#peer.name) > 0)
    const limit = Math.max(MAX_CREDIT, ...inUse.map(({ handlers }) => handlers.lastBurst ?? 0))
    for (const segment of this.#sender?.lastBurst(limit, now) ?? []) this.#transmit(segment, now)
  }

  /** Gives back all that it holds of the endpoint. */
  close(): void {
    this.#releaseIncomplete()
    this.#endpoint.sending.delete(this)
    this.#window.remove(this)
    this.#endpoint.deadlines.delete(this)
  }

  #openStream(roundTrip: RoundTrip | undefined, now: Instant): Sender<Outgoing> {
    const { context, counts, baseCredit } = this.#endpoint
    counts.streamsOpened++
    this.#stream = successor(this.#stream)
    this.#sender = new Sender(this.#stream, segmentCapacity(context.memberRules.self.name), roundTrip, now, baseCredit)
    this.#limitRuns()
    return this.#sender
  }

  /** Nothing is known about the path through a relay. */
  #limitRuns(): void {
    const { context, routes } = this.#endpoint
    if (this.#sender === undefined || context.paths === undefined) return
    const { self } = context.memberRules
    const { name, address } = this.#peer
    const { runLength, slicedRuns } = this.#sender
    const isDirect = !routes.isBroken(name)
    const bytes = isDirect ? context.paths.datagramBytes(self.address.host, address.host) : 0
    runLength.limit = segmentsPerDatagram(bytes, segmentCapacity(self.name))
    slicedRuns.isAllowed = isDirect && runLength.limit === 1
  }

  onAck(ack: Ack, now: Instant): void {
    const sender = this.#sender
    if (sender === undefined) return
    const { context, counts } = this.#endpoint
    const outcome = sender.onAck(ack, now)
    if (ack.credit === 0) this.#deniedAt = now
    if (ack.credit === 0 || sender.progressAt === now) this.#reportProgress(ack.credit === 0, now)
    const mtu = context.paths?.mtu
    if (mtu !== undefined && sender.runLength.takeAlarm()) context.emit({ type: 'narrow', name: this.#peer.name, mtu })
    const sample = sender.takeSample()
    if (sample !== undefined && this.#window.mayDelayProbes)
      context.detector.onDelivered(this.#peer, sample.sentAt, now)
    this.#window.onAcknowledged(this, sender.flight, sample, now)
    if (outcome !== 'reset') return this.#settle(outcome, 'onDelivered', now)
    counts.resets++
    this.#stream = ack.stream
    this.abort(now)
  }

  #reportProgress(isDenied: boolean, now: Instant): void {
    if (saysBusy(this.#peer)) return
    for (const { handlers } of this.#endpoint.channels.values()) handlers.onProgress?.(this.#peer, isDenied, now)
  }

  #settle(messages: readonly Outgoing[], outcome: 'onDelivered' | 'onLost', now: Instant): void {
    if (messages.length === 0) return
    const peer = this.#peer
    for (const channel of this.#endpoint.channels.values()) {
      const released = channel.release(peer.name, messages)
      if (released.length > 0) channel.handlers[outcome](peer, released, now)
    }
  }

  #serve(now: Instant): void {
    const { sending } = this.#endpoint
    const sender = this.#sender
    const sendAt = sender === undefined ? NEVER : this.#send(sender, now)
    if (this.#ackAt <= now) this.acknowledge(now)
    if (sender?.isIdle === false) sending.add(this)
    else sending.delete(this)
    this.#wakeBy(Math.min(sendAt, this.#ackAt, this.#releaseAt) as Instant)
  }

  /** Sends the segments and probes that may leave now. Returns when it must be called again. */
  #send(sender: Sender<Outgoing>, now: Instant): Instant {
    const { counts, stalls } = this.#endpoint
    const window = this.#window
    const firstNew = sender.nextSequence
    const stalledMs = sender.stall?.elapsedMs ?? 0
    const queuedUntil = window.pathOf(this).queuedUntil(sender.oldestSentAt)
    const allowance = window.allowance(this, sender.runSegments, now)
    for (let left = allowance; ;) {
      const segment = sender.poll(now, left, now < queuedUntil)
      if (segment === undefined) break
      left -= 1 + (segment.more?.length ?? 0)
      if (segment.sequence < firstNew) counts.retransmissions++
      this.#transmit(segment, now)
    }
    // The segments of a peer that has missed two probes give up their room, once they can be in no queue any more.
    const freesRoomAt = sender.backoff.unanswered >= 2 ? queuedUntil : NEVER
    window.update(this, now >= freesRoomAt ? NO_FLIGHT : sender.flight, sender.isReady, allowance > 0, now)
    const earlyProbe = sender.pollEarlyProbe(now)
    if (earlyProbe !== undefined) this.#probeEarly(earlyProbe, now)
    if (sender.stall !== undefined && sender.stall.elapsedMs > stalledMs && now >= queuedUntil)
      stalls.onRetry(this.#peer, sender, sender.stall, now)
    return Math.min(sender.deadline, window.drainUntil, now < freesRoomAt ? freesRoomAt : NEVER) as Instant
  }

  /** A denial waits for fast handlers to make it needless. If their grant overtook it, the sender would stall until its next probe. */
  get #ackAt(): Instant {
    return (this.#grant.awaitsHandlers ? this.#receiver?.delayedAckAt : this.#receiver?.ackAt) ?? NEVER
  }

  /** Deadlines move back with each datagram, and waking early is cheaper than updating the heap each time. */
  #wakeBy(deadline: Instant): void {
    if (deadline !== NEVER && deadline >= this.#wakeAt) return
    this.#wakeAt = deadline
    if (deadline === NEVER) this.#endpoint.deadlines.delete(this)
    else this.#endpoint.deadlines.set(this, deadline)
  }

  /** Sends the segment and any acknowledgement that is owed, in one datagram if they fit and take the same path. */
  #transmit(segment: Segment | undefined, now: Instant): void {
    const { routes } = this.#endpoint
    const { writer } = this.#endpoint.context
    const peer = this.#peer
    const ack = segment !== undefined && this.#grant.awaitsHandlers ? undefined : this.#takeAck(now)
    if (segment === undefined && ack === undefined) return
    const message: StreamMessage = { kind: 'stream', targetInstance: peer.instance, segment, ack }
    const token = this.#sender?.slicedRuns.token
    if (ack === undefined) return writer.bare(routes.nextHop(peer), message, token)
    const back = routes.returnHop(peer)
    if (segment === undefined) return writer.bare(back, message)
    const to = routes.nextHop(peer)
    // A report of a loss could take a further slice, and must not be lost with any of them.
    const fits = segment.more === undefined ? writer.fits(message) : token === undefined || ack.received.length === 0
    if (fits && sameAddress(to, back)) return writer.bare(to, message, token)
    writer.bare(back, { ...message, segment: undefined })
    writer.bare(to, { ...message, ack: undefined }, token)
  }

  #takeAck(now: Instant): Ack | undefined {
    if (this.#ackAt === NEVER) return undefined
    const { context, credit, baseCredit } = this.#endpoint
    const { name } = this.#peer
    const granted = this.#grant.issue(credit.creditFor(name, baseCredit()), credit.bytesFor(name))
    const offer = this.#owesOffer ? (this.#inlet ??= context.paths?.slices.open()) : undefined
    this.#owesOffer = false
    return this.#receiver?.takeAck(
      granted,
      now,
      credit.iterationMs,
      offer && { token: offer.token, longestRun: offer.longestRun(now) },
    )
  }

  #emitCheckpoint(): void {
    const checkpoint = this.#grant.takeCheckpoint()
    if (checkpoint !== undefined) this.#endpoint.context.emit({ type: 'checkpoint', name: this.#peer.name, checkpoint })
  }

  #probeEarly(segment: Segment, now: Instant): void {
    const sequence = this.#endpoint.checkPort(this.#peer, segment, this.#portCheck, now)
    if (sequence === undefined) this.#transmit(segment, now)
    else this.#portCheck = sequence
  }

  #releaseIncomplete(): void {
    this.#releaseAt = NEVER
    this.#inlet?.close()
    this.#inlet = undefined
    if (this.#receiver === undefined || this.#receiver.heldBytes === 0) return
    this.#endpoint.counts.reassemblyBytes -= this.#receiver.heldBytes
    this.#receiver.reset()
  }
}

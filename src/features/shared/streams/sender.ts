/** The sending half of a stream: decides which segment may leave next, and keeps each until it is acknowledged. */
import type { RoundTrip } from '../../../protocol/detection/round-trip.ts'
import { type Instant, later } from '../../../protocol/types.ts'
import { DATAGRAM_LIMIT } from '../../../wire/limits.ts'
import { Stall } from '../routes/stall.ts'
import { Backoff } from './backoff.ts'
import { type ChannelMessage, Segmenter } from './chunks.ts'
import { type Ack, isNewer, type Segment } from './codec.ts'
import { NewReno } from './congestion.ts'
import { CREDIT_LIFETIME_MS, INITIAL_CREDIT, MAX_ACK_DELAY_MS, WINDOW_SEGMENTS } from './limits.ts'
import { LossDetection } from './loss-detection.ts'
import type { DelaySample, Flight } from './path.ts'
import { RunLength } from './run-length.ts'
import { SlicedRuns } from './sliced-runs.ts'

/** With this many datagrams in flight, one that is not full waits up to {@link BATCH_MS} for more messages. */
const BATCH_FROM = INITIAL_CREDIT
const BATCH_MS = 1

const PERSISTENT_CONGESTION_PROBES = 3
/** The interval of probes while there is no credit, in case the grant was lost. */
const CREDIT_PROBE_MS = 250

/** Every IPv4 path carries a datagram with this payload. */
const SMALL_PAYLOAD = 400

/** What a segment takes on the wire beyond its payload, roughly. */
const SEGMENT_OVERHEAD = 80

const NO_PAYLOAD = new Uint8Array(0)
const NEVER = Infinity as Instant

interface Outstanding<Message> {
  readonly sequence: number
  readonly payload: Uint8Array
  readonly completes: readonly Message[]
  state: 'unsent' | 'in-flight' | 'acknowledged'
  wasDeclaredLost: boolean
  /** Of the first transmission, which directly follows the cut. */
  firstPacket: number
  readonly firstSentAt: Instant
  /** Of the latest transmission. */
  packet: number
  sentAt: Instant
  /** How many segments its packet had, if it was the first of them, and otherwise 0. The first stands for the packet. */
  run: number
  /** Whether it counts as a datagram: all do, except the further segments of a large one. */
  isDatagram: boolean
}

export class Sender<Message extends ChannelMessage> {
  readonly backoff: Backoff
  readonly runLength: RunLength = new RunLength()
  readonly slicedRuns: SlicedRuns = new SlicedRuns()
  readonly #baseCredit: () => number
  readonly #stream: number
  readonly #segmenter: Segmenter<Message>
  readonly #lossDetection: LossDetection
  readonly #congestion = new NewReno()
  /** Consecutive segments, from the oldest unacknowledged one. Bound: {@link WINDOW_SEGMENTS}. */
  readonly #outstanding: Outstanding<Message>[] = []
  /** How many of those are in each state. */
  readonly #count = { unsent: 0, 'in-flight': 0, acknowledged: 0 }
  #datagramsInFlight = 0
  #bytesInFlight = 0
  #nextSequence = 0
  #lastPacket = 0
  #lastUrgentPacket = 0
  #largestAcknowledged = 0
  /** In datagrams, and in segments. */
  #credit: number
  #segmentCredit: number
  /** What replaces the credit once this member leaves. */
  #leaveCredit = 0
  #isLeaving = false
  #baseProbe: { readonly packet: number; readonly sentAt: Instant } | undefined
  /** Not counting early probes, which leave the regular schedule as it is. */
  #lastSentAt: Instant
  #progressAt: Instant
  #nextLossAt = NEVER
  #batchUntil = NEVER
  #sample: DelaySample | undefined
  #stall: Stall | undefined
  #acksDuringStall = 0

  constructor(
    stream: number,
    capacity: number,
    roundTrip: RoundTrip | undefined,
    now: Instant,
    baseCredit: () => number = () => INITIAL_CREDIT,
  ) {
    this.#baseCredit = baseCredit
    this.#credit = this.#segmentCredit = baseCredit()
    this.#stream = stream
    this.#segmenter = new Segmenter(capacity)
    this.#lossDetection = new LossDetection(roundTrip)
    this.backoff = new Backoff(this.#lossDetection)
    this.#lastSentAt = this.#progressAt = now
  }

  get isIdle(): boolean {
    return this.#outstanding.length === 0 && this.#segmenter.isEmpty
  }

  /** All that is neither acknowledged nor declared lost. */
  get flight(): Flight {
    return { segments: this.#count['in-flight'], bytes: this.#bytesInFlight }
  }

  /** The most segments in the next packet. */
  get runSegments(): number {
    return this.#isSliced ? this.slicedRuns.segments(this.#window) : this.runLength.segments
  }

  /** When the segment that all others wait behind first left; infinitely long ago if there is none. */
  get oldestSentAt(): Instant {
    return this.#outstanding[0]?.firstSentAt ?? (-Infinity as Instant)
  }

  /** Whether a segment could leave, given room in the shared window. */
  get isReady(): boolean {
    return this.#hasWindow && (this.#count.unsent > 0 || this.#canCut) && this.#batchUntil === NEVER
  }

  /** When the peer last acknowledged data or asked for a pause, or the stream last stopped being idle. */
  get progressAt(): Instant {
    return this.#progressAt
  }

  /** Defined from the first probe until the peer has the oldest segment, or asks for a pause. */
  get stall(): Stall | undefined {
    return this.#stall
  }

  /** The payload of the segment that all others wait behind. */
  get oldestBytes(): number {
    return this.#outstanding[0]?.payload.length ?? 0
  }

  /** Whether the peer keeps answering during a stall, so that the size of that segment is the likely cause. */
  get losesOnlyData(): boolean {
    return this.#acksDuringStall >= 2 && this.oldestBytes > SMALL_PAYLOAD
  }

  /** The messages whose end has never left. */
  get unsent(): readonly Message[] {
    return this.#segmenter.uncut
  }

  get unacknowledged(): readonly Message[] {
    return [...this.#outstanding.flatMap(({ completes }) => completes), ...this.unsent]
  }

  /** The sequence number of the next new segment. */
  get nextSequence(): number {
    return this.#nextSequence
  }

  /** When {@link Sender.poll} must be called again; infinite while the stream is idle. */
  get deadline(): Instant {
    return Math.min(this.#probeAt, this.#earlyProbeAt, this.#nextLossAt, this.#batchUntil) as Instant
  }

  /** Returns whether to poll. That is needless if the message only lengthens a queue or a batch that has to wait. */
  write(message: Message, now: Instant): boolean {
    const isFirst = this.#segmenter.isEmpty
    if (this.isIdle) this.#resume(now)
    this.#segmenter.push(message)
    this.backoff.hint(now)
    if (isFirst || this.backoff.unanswered > 0) return true
    return this.#batchUntil !== NEVER && !this.#mayHold(this.#batchUntil, now)
  }

  /** The stream is idle while only stopped messages are queued. */
  setStopped(isStopped: boolean, now: Instant): void {
    const wasIdle = this.isIdle
    this.#segmenter.setStopped(isStopped)
    if (wasIdle && !this.isIdle) this.#resume(now)
  }

  discard(matches: (message: Message) => boolean): readonly Message[] {
    return this.#segmenter.discard(matches)
  }

  /** Gives up, and returns the messages that may not have arrived. */
  abort(): readonly Message[] {
    this.#endStall()
    return [...this.#outstanding.splice(0).flatMap(({ completes }) => completes), ...this.#segmenter.drain()]
  }

  /** What the old path has shown no longer holds, and what is stuck on it is sent again at once. */
  onNewPath(): void {
    this.backoff.reset()
    if (this.#stall === undefined) return
    for (const segment of this.#outstanding) if (segment.state === 'in-flight') this.#setState(segment, 'unsent')
  }

  /** The handlers' limit protects later requests, and a member that leaves has none. */
  onLeave(): void {
    this.#isLeaving = true
    this.backoff.hint(NEVER)
    this.#setCredit(this.#credit, this.#segmentCredit, this.#leaveCredit)
  }

  /** An empty packet whose round trip is sampled. It is not repeated if it is lost. */
  probeBase(now: Instant): Segment {
    const probe = this.#packet(this.#nextSequence, NO_PAYLOAD, true)
    this.#baseProbe = { packet: probe.packet, sentAt: now }
    return probe
  }

  /**
   * The next segment to send, if one may leave now. All but probes need an `allowance` from the shared window.
   * `mayBeQueued`: the oldest segment may still be in this member's own uplink.
   */
  poll(now: Instant, allowance: number = Infinity, mayBeQueued: boolean = false): Segment | undefined {
    const segment = this.#next(now, allowance, mayBeQueued)
    if (segment !== undefined) this.#lastSentAt = now
    return segment
  }

  /** It is empty, because these probes are frequent and the silence may come from a full uplink. */
  pollEarlyProbe(now: Instant): Segment | undefined {
    return now >= this.#earlyProbeAt ? this.#probe('early', now) : undefined
  }

  /** For a member that is ending and cannot wait for credit: what seems lost, and new segments up to `limit` in flight. */
  *lastBurst(limit: number, now: Instant): Generator<Segment> {
    for (const segment of this.#outstanding) {
      const seemsLost = segment.state === 'unsent' || (segment.state === 'in-flight' && this.backoff.unanswered > 0)
      if (seemsLost) yield this.#transmit(segment, false, now)
    }
    while (!this.#segmenter.isEmpty && this.#count['in-flight'] < limit)
      yield this.#transmit(this.#cut(now), false, now)
  }

  /** The round trip that the latest acknowledgement has shown, if any. */
  takeSample(): DelaySample | undefined {
    const sample = this.#sample
    this.#sample = undefined
    return sample
  }

  /** Returns the messages that have now been delivered, or `reset` if the receiver no longer follows this stream. */
  onAck(ack: Ack, now: Instant): readonly Message[] | 'reset' {
    if (ack.stream !== this.#stream) return isNewer(this.#stream, ack.stream) ? [] : 'reset'
    if (ack.packet < this.#largestAcknowledged) return []
    const isFresh = ack.packet > this.#largestAcknowledged
    const oldest = this.#nextSequence - this.#outstanding.length
    if (ack.packet > this.#lastPacket || ack.next > this.#nextSequence || (isFresh && ack.next < oldest)) return 'reset'
    this.#largestAcknowledged = ack.packet
    this.#setCredit(ack.credit, Math.floor((ack.creditBytes ?? 0) / DATAGRAM_LIMIT), ack.leaveCredit)
    if (ack.slices !== undefined) this.slicedRuns.offer = ack.slices
    if (isFresh && ack.packet === this.#baseProbe?.packet) this.#sampleDelay(this.#baseProbe.sentAt, ack, now)
    const [inFlight, { acknowledged }] = [this.#datagramsInFlight, this.#count]
    for (const segment of this.#outstanding) {
      if (covers(ack, segment.sequence)) this.#onAcknowledged(segment, ack, inFlight, now)
      // An earlier selective acknowledgement was forged or has been withdrawn.
      else if (isFresh && segment.state === 'acknowledged') this.#setState(segment, 'unsent')
    }
    if (isFresh) {
      if (this.backoff.unanswered >= PERSISTENT_CONGESTION_PROBES) this.#congestion.onPersistentCongestion()
      this.backoff.reset()
      // A path that carries only the empty probes makes no progress, unlike a peer that is busy with what it has.
      const isStuck = this.#credit > 0 && this.#outstanding.length > 0 && this.#count.acknowledged <= acknowledged
      if (!isStuck) this.#progressAt = now
      if (this.#stall !== undefined) this.#acksDuringStall++
    }
    if (ack.next > oldest || (isFresh && (this.#credit === 0 || this.#outstanding.length === 0))) this.#endStall()
    const delivered: Message[] = []
    for (const { payload, completes } of this.#outstanding.splice(0, ack.next - oldest)) {
      this.#segmenter.release(payload)
      this.#count.acknowledged--
      delivered.push(...completes)
    }
    this.#detectLosses(now)
    return delivered
  }

  /** A silent peer gets nothing but probes. */
  get #hasWindow(): boolean {
    const hasCredit = this.#datagramsInFlight < this.#window && this.#count['in-flight'] < this.#segmentCredit
    return hasCredit && this.backoff.unanswered === 0
  }

  /** In datagrams. */
  get #window(): number {
    return Math.min(this.#congestion.window, this.#credit)
  }

  get #isSliced(): boolean {
    return this.slicedRuns.token !== undefined
  }

  get #canCut(): boolean {
    return !this.#segmenter.isEmpty && this.#outstanding.length < WINDOW_SEGMENTS
  }

  get #probeAt(): Instant {
    const isWaiting = this.#outstanding.length > 0 || this.#credit === 0 || this.backoff.unanswered > 0
    if (this.isIdle || !isWaiting) return NEVER
    const at = this.#lossDetection.probeAt(this.#lastSentAt, this.backoff.unanswered)
    // With nothing in flight, a retransmission that has credit goes first.
    if (this.#count['in-flight'] > 0) return at
    return Math.max(at, later(Math.max(this.#lastSentAt, this.#progressAt) as Instant, CREDIT_PROBE_MS)) as Instant
  }

  get #earlyProbeAt(): Instant {
    return this.#outstanding.length === 0 ? NEVER : this.backoff.earlyProbeAt
  }

  #next(now: Instant, allowance: number, mayBeQueued: boolean): Segment | undefined {
    if (now >= this.#nextLossAt) this.#detectLosses(now)
    const batchUntil = this.#batchUntil
    this.#batchUntil = NEVER
    if (now >= this.#probeAt) return this.#probe('regular', now, mayBeQueued)
    if (allowance <= 0 || !this.#hasWindow) return undefined
    const lost = this.#count.unsent > 0 ? this.#outstanding.find(({ state }) => state === 'unsent') : undefined
    if (lost !== undefined) return this.#transmit(lost, true, now)
    if (!this.#canCut) return undefined
    if (this.#mayHold(batchUntil, now)) {
      this.#batchUntil = Math.min(batchUntil, now + BATCH_MS) as Instant
      return undefined
    }
    return this.#cutRun(allowance, now)
  }

  #mayHold(batchUntil: Instant, now: Instant): boolean {
    if (this.#datagramsInFlight < BATCH_FROM || now >= batchUntil) return false
    // A longer run saves no slices, and waiting for one would cost concurrent calls more than it saves.
    return this.#segmenter.isWorthHolding(this.#isSliced ? 1 : this.runLength.segments)
  }

  /** Cuts as many segments as one packet and the windows allow. */
  #cutRun(allowance: number, now: Instant): Segment {
    const [segments, isSliced] = [this.runSegments, this.#isSliced]
    const segmentWindow = isSliced ? this.#window : Math.min(this.#segmentCredit, WINDOW_SEGMENTS)
    const room = Math.min(allowance, segmentWindow - this.#count['in-flight'])
    const first = this.#cut(now)
    const others: Outstanding<Message>[] = []
    // The loss of the last packet takes a probe timeout to notice, so on a lossy path that is a single datagram.
    const endsSingly = isSliced && this.#lossDetection.isLossy(now)
    while (1 + others.length < Math.min(segments, room) && this.#canCut && !(endsSingly && this.#segmenter.isAtEnd))
      others.push(this.#cut(now))
    const length = 1 + others.length
    if (isSliced) this.slicedRuns.onSent(length)
    // Each slice takes a packet number, so that all thresholds count datagrams.
    const datagrams = isSliced ? length : 1
    this.#lastPacket += datagrams - 1
    const packet = (first.firstPacket = this.#lastPacket + 1)
    const inFlight = this.#datagramsInFlight + datagrams
    for (const next of others) {
      next.packet = next.firstPacket = packet
      next.isDatagram = isSliced
      this.#setState(next, 'in-flight')
    }
    // Once half the window is in use, four acknowledgements per window keep it moving.
    const window = Math.min(this.#window, (segmentWindow * datagrams) / length)
    const isDue = 2 * inFlight > window && 4 * (packet - this.#lastUrgentPacket) >= window
    // After a flight that left all at once, no earlier acknowledgement is on its way to make room.
    const endsFlight = inFlight >= window && this.#outstanding[0]?.firstSentAt === now
    const isLast = endsFlight || length === (segments === 1 || isSliced ? allowance : room)
    return this.#transmit(first, isDue || isLast, now, length === 1 ? undefined : others.map(({ payload }) => payload))
  }

  #resume(now: Instant): void {
    this.#progressAt = now
    this.backoff.reset()
    this.#endStall()
    if (now - this.#lastSentAt < CREDIT_LIFETIME_MS) return
    this.#setCredit(this.#baseCredit())
    this.#congestion.onIdle()
  }

  #setCredit(datagrams: number, segments: number = 0, leaveCredit: number = 0): void {
    this.#leaveCredit = leaveCredit
    this.#credit = Math.max(datagrams, this.#isLeaving ? leaveCredit : 0)
    this.#segmentCredit = Math.max(this.#credit, segments)
  }

  #endStall(): void {
    this.#stall?.end()
    this.#stall = undefined
    this.#acksDuringStall = 0
  }

  #cut(now: Instant): Outstanding<Message> {
    const { payload, completes } = this.#segmenter.cut()
    const segment: Outstanding<Message> = {
      sequence: this.#nextSequence++,
      payload,
      completes,
      state: 'unsent',
      wasDeclaredLost: false,
      packet: 0,
      sentAt: now,
      run: 0,
      isDatagram: true,
      firstPacket: this.#lastPacket + 1,
      firstSentAt: now,
    }
    this.#outstanding.push(segment)
    this.#count.unsent++
    return segment
  }

  #probe(kind: 'regular' | 'early', now: Instant, mayBeQueued: boolean = false): Segment {
    this.backoff.onProbe(kind, now)
    this.#stall ??= new Stall(this.#lossDetection.probeTimeoutMs, now, this.#outstanding[0]?.firstSentAt)
    this.#stall.onRetry(now)
    // A copy of a segment that is still queued would only lengthen the queue.
    const carriesCopy = kind === 'regular' && (!mayBeQueued || this.oldestBytes <= SMALL_PAYLOAD)
    const oldest = carriesCopy ? this.#outstanding[0] : undefined
    if (oldest === undefined) return this.#packet(this.#nextSequence, NO_PAYLOAD, true)
    if (oldest.state === 'in-flight' && oldest.run > 0 && !this.#isSliced) this.runLength.onLost(oldest.run, now)
    return this.#transmit(oldest, true, now)
  }

  #transmit(segment: Outstanding<Message>, urgent: boolean, now: Instant, more?: readonly Uint8Array[]): Segment {
    const sent = this.#packet(segment.sequence, segment.payload, urgent, more)
    this.#setState(segment, 'unsent')
    segment.run = 1 + (more?.length ?? 0)
    segment.isDatagram = true
    this.#setState(segment, 'in-flight')
    segment.packet = sent.packet
    segment.sentAt = now
    return sent
  }

  #packet(sequence: number, payload: Uint8Array, urgent: boolean, more?: readonly Uint8Array[]): Segment {
    const packet = ++this.#lastPacket
    if (urgent) this.#lastUrgentPacket = packet
    return { stream: this.#stream, sequence, packet, urgent, payload, more }
  }

  #onAcknowledged(segment: Outstanding<Message>, ack: Ack, inFlight: number, now: Instant): void {
    if (segment.state === 'acknowledged') return
    if (segment.run > 0) this.#onPacketAcknowledged(segment, ack, now)
    if (segment.isDatagram) this.#congestion.onAcknowledged(segment.sentAt, inFlight)
    this.#setState(segment, 'acknowledged')
  }

  #onPacketAcknowledged(segment: Outstanding<Message>, ack: Ack, now: Instant): void {
    if (this.#isSliced) this.slicedRuns.onAcknowledged(segment.run)
    else this.runLength.onAcknowledged(segment.run, now)
    // Behind a long queue every segment is probed for, so an acknowledgement of a later packet counts too.
    if (segment.firstPacket === ack.packet || (!segment.wasDeclaredLost && segment.packet === segment.firstPacket))
      this.#sampleDelay(segment.firstSentAt, ack, now)
    if (segment.packet === ack.packet) {
      this.#lossDetection.onSample(now - segment.sentAt, ack.delayMs)
      // Only the probe got through.
      if (this.backoff.unanswered > 0 && ack.packet === this.#lastPacket) this.#lossDetection.onLoss(now)
    } else if (segment.firstPacket === ack.packet) {
      // Once the round trip exceeds the probe timeout, every segment is sent again, and only this sample can tell.
      this.#lossDetection.onSample(now - segment.firstSentAt, ack.delayMs)
    }
    // No retransmission can have arrived yet, so the original did.
    if (segment.wasDeclaredLost && (segment.state === 'unsent' || segment.packet > ack.packet)) {
      this.#lossDetection.onSpuriousLoss()
      this.#congestion.onSpuriousLoss()
    }
  }

  #sampleDelay(sentAt: Instant, { packet, delayMs }: Ack, now: Instant): void {
    const heldMs = Math.min(delayMs, MAX_ACK_DELAY_MS)
    const tookMs = Math.max(0, now - sentAt - heldMs)
    this.#sample = { sentAt, tookMs, peerMs: delayMs - heldMs, isBaseProbe: packet === this.#baseProbe?.packet }
  }

  #detectLosses(now: Instant): void {
    this.#nextLossAt = NEVER
    let lostPacket = 0
    for (const segment of this.#outstanding) {
      if (segment.state !== 'in-flight' || segment.packet > this.#largestAcknowledged) continue
      const lostAt = this.#lossDetection.lostAt(segment.sentAt, this.#largestAcknowledged - segment.packet)
      if (lostAt > now) {
        this.#nextLossAt = Math.min(this.#nextLossAt, lostAt) as Instant
        continue
      }
      this.#setState(segment, 'unsent')
      segment.wasDeclaredLost = true
      if (!this.#isSliced && segment.run > 0) this.runLength.onLost(segment.run, now)
      // A probe may have repeated the first segment of a run.
      if (this.#isSliced && segment.packet !== lostPacket) this.slicedRuns.onLost(segment.run !== 1)
      lostPacket = segment.packet
      this.#lossDetection.onLoss(now)
      this.#congestion.onLost(segment.sentAt, now)
    }
  }

  #setState(segment: Outstanding<Message>, state: Outstanding<Message>['state']): void {
    const change = Number(state === 'in-flight') - Number(segment.state === 'in-flight')
    if (segment.isDatagram) this.#datagramsInFlight += change
    this.#bytesInFlight += change * (segment.payload.length + SEGMENT_OVERHEAD)
    this.#count[segment.state]--
    this.#count[state]++
    segment.state = state
  }
}

function covers({ next, received }: Ack, sequence: number): boolean {
  const offset = sequence - next
  return offset < 0 || (offset < 8 * received.length && ((received[offset >> 3] as number) & (1 << (offset & 7))) !== 0)
}

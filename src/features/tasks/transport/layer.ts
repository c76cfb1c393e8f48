/**
 * Delivers the latest statement of `rollcall/tasks` to each peer, and answers for a member that is no host. It has
 * datagrams of its own, since a stream waits while the service is behind with its messages.
 */
import type { Absence } from '../../../protocol/detection/absences.ts'
import { type RoundTrip, timeoutOf, withSample } from '../../../protocol/detection/round-trip.ts'
import type { Backpressure, Layer, LayerContext, LayerDefinition, Origin } from '../../../protocol/layer.ts'
import type { PeerEvent } from '../../../protocol/outbox.ts'
import type { Task } from '../../../protocol/schedule.ts'
import { BoundedMap } from '../../../protocol/tools/bounded-map.ts'
import { Deadlines } from '../../../protocol/tools/deadlines.ts'
import { type Claim, type Instance, type Instant, later } from '../../../protocol/types.ts'
import type { Routes } from '../../shared/routes/routes.ts'
import { Stall } from '../../shared/routes/stall.ts'
import { STREAMS } from '../../shared/streams/layer.ts'
import {
  HELLO,
  PART_BYTES,
  TASKS_BODIES,
  type TasksAck,
  type TasksMessage,
  type TasksPart,
  USERS_LIMIT,
} from './codec.ts'
import type { Delivery, Role, StatementEvent, TasksCommand, TasksEvent } from './commands.ts'
import { Strangers } from './strangers.ts'
import { Reception, Transfer } from './transfer.ts'

/** Members of 0.20 leave out a peer that lacks it. */
const TASKS_BIT = 0x1000

/** The first timeout, which then doubles. */
const SHORTEST_RETRY_MS = 25
const LONGEST_RETRY_MS = 2000
/** A busy moment or a stall says nothing about a change that comes this much later. */
const MEASUREMENT_LIFETIME_MS = 3000
/** A leave waits for a statement until it has timed out so often. */
const LEAVE_RETRIES = 3
/** By then a silent peer is suspected, and a relay has been found if there is one. */
const UNDELIVERED_MS = 10_000

/** Parts in flight, for one statement and for all together. Each statement gets at least one. */
const WINDOW = 16
const SHARED_WINDOW = 64

const CLOSED_NAMES_LIMIT = 256
const EMPTY = new Uint8Array(0)

export const TASKS: LayerDefinition = {
  name: 'tasks',
  bodies: TASKS_BODIES,
  featureBit: TASKS_BIT,
  create: (context, now) => new TasksLayer(context, now),
}

/** A peer, from its `join` to its `leave`. */
interface Listing {
  readonly number: number
  /** From its latest event. The member table may already show a successor. */
  claim: Claim
  /** Measured here, since probes are too rare to show the queues of a busy moment. */
  measured?: { readonly roundTrip: RoundTrip; readonly at: Instant } | undefined
  /** Key: the name of the tasks. Bound: those that this member has opened, as below. */
  readonly transfers: Map<string, Transfer>
  readonly receptions: Map<string, Reception>
  /** The latest statements, while the service is blocked. */
  readonly unread: Map<string, StatementEvent>
}

class TasksLayer implements Layer<TasksCommand, TasksMessage>, Task {
  readonly tasks: readonly Task[]
  readonly #context: LayerContext<TasksEvent>
  readonly #routes: Routes
  readonly #strangers: Strangers
  /** The peers that have sent a part, oldest first. Bound: the members. */
  readonly #users = new Set<string>()
  /** Key: name. Bound: the service's own calls. */
  readonly #roles = new Map<string, Role>()
  /** The serial of each close. A peer that was removed meanwhile may not know of it. */
  readonly #closed = new BoundedMap<string, number>(CLOSED_NAMES_LIMIT)
  /** Empty until the first command. Bound: the members. */
  readonly #byNumber = new Map<number, Listing>()
  readonly #byPeer = new Map<string, Listing>()
  readonly #timeouts = new Deadlines<Transfer>()
  #listings = 0
  /** That of the latest command. */
  #serial = 0
  #isBlocked = false
  /** How late both of the last two wake-ups were. An ack may wait as long to be read, but a single stall says nothing of that. */
  #lateMs = 0
  #lastLateMs = 0
  /** When the latest stall of a probe interval or more has ended. */
  #stallEndedAt: Instant | undefined

  constructor(context: LayerContext<TasksEvent>, now: Instant) {
    const streams = context.layer(STREAMS)
    streams.relay(['tasks-part', 'tasks-ack'], now)
    this.#context = context
    this.#routes = streams.routes
    this.#strangers = new Strangers(context, (peer) => this.#end(this.#byPeer.get(peer)?.transfers.get(HELLO)))
    this.tasks = [this, this.#strangers]
  }

  get hasUnsent(): boolean {
    return this.#byNumber
      .values()
      .some(({ transfers }) =>
        transfers.values().some(({ name, retries }) => name !== HELLO && retries < LEAVE_RETRIES),
      )
  }

  command(command: TasksCommand, now: Instant): void {
    const { name, serial } = command
    const isFirst = this.#serial === 0
    this.#serial = serial
    if (command.type === 'send')
      return this.#send(this.#byNumber.get(command.listing), name, serial, command.bytes, now)
    if (this.#roles.get(name) === 'host') this.#resign(name, serial, command.last, now)
    if (command.role === 'closed') return this.#close(name, serial)
    this.#roles.set(name, command.role)
    this.#closed.delete(name)
    if (!isFirst) return
    for (const { shown } of this.#context.members.peers) this.#list(shown as Claim, now)
    this.#strangers.report()
  }

  receive(message: TasksMessage, origin: Origin, now: Instant): void {
    const { members, memberRules, counters } = this.#context
    const peer = origin.home && members.member(origin.sender)?.shown
    if (!memberRules.isOwn(message.targetInstance)) counters.ignored.misdirected++
    else if (peer === undefined) counters.ignored.stranger++
    else if (message.kind === 'tasks-ack') this.#onAck(message, peer, now)
    else {
      this.#routes.onRequest(origin)
      this.#onPart(message, peer)
    }
  }

  onPeer(event: PeerEvent, now: Instant): void {
    const { type, claim } = event
    if (type === 'leave') this.#users.delete(claim.name)
    if (this.#serial === 0) return
    if (type === 'join') this.#list(claim, now)
    const listing = this.#byPeer.get(claim.name)
    if (listing !== undefined) listing.claim = claim
    if (listing !== undefined && type === 'leave') this.#unlist(listing)
    this.#strangers.onPeer(event, now)
  }

  /** A peer that has stalled, or has only just listed this member, should not have to wait for a long backoff. */
  onPacket(name: string, now: Instant): void {
    if (this.#timeouts.size === 0) return
    for (const transfer of this.#byPeer.get(name)?.transfers.values() ?? []) {
      if (!transfer.takeEarlyRetry()) continue
      const soon = later(now, this.#timeoutMs(transfer))
      if (soon < (this.#timeouts.get(transfer) as Instant)) this.#timeouts.set(transfer, soon)
    }
  }

  onWakeUp(lateMs: number): void {
    this.#lateMs = Math.min(lateMs, this.#lastLateMs, LONGEST_RETRY_MS)
    this.#lastLateMs = lateMs
  }

  /** A `removed` without a stall is also heard at the end of a partition. */
  onAbsence(absence: Absence, now: Instant): void {
    if (absence.kind === 'stalled' && absence.forMs >= this.#context.settings.probeIntervalMs) this.#stallEndedAt = now
    const wasAbsent = absence.kind === 'long-jump' || (absence.kind === 'removed' && now === this.#stallEndedAt)
    if (wasAbsent && this.#serial > 0) this.#context.emit({ type: 'absent' })
  }

  onBackpressure({ isBlocked }: Backpressure): void {
    this.#isBlocked = isBlocked
    if (isBlocked) return
    for (const { unread } of this.#byNumber.values()) {
      for (const event of unread.values()) this.#context.emit(event)
      unread.clear()
    }
  }

  earliest(): Instant | undefined {
    return this.#timeouts.earliest()
  }

  duties(now: Instant): void {
    for (let due = this.#timeouts.takeDue(now); due !== undefined; due = this.#timeouts.takeDue(now)) {
      const peer = this.#claimOf(due)
      due.onTimeout(now)
      // A relay doubles the traffic of a peer that is only slow, so the search waits as long as a probe.
      due.stall ??= new Stall(Math.max(this.#timeoutMs(due), this.#context.settings.probeTimeoutMs / 2), now)
      const wasOverdue = due.stall.elapsedMs >= UNDELIVERED_MS
      due.stall.onRetry(now)
      if (!wasOverdue && due.stall.elapsedMs >= UNDELIVERED_MS) this.#onOverdue(due.name, peer.name)
      this.#routes.search(peer, due.stall, PART_BYTES, now)
      this.#transmit(due, now, 1)
      this.#restartTimeout(due, now)
    }
  }

  /** That peer may leave keys to this member, and neither of them has a claim that waits. */
  #onOverdue(name: string, peer: string): void {
    if (name === HELLO || !this.#users.has(peer) || this.#context.members.get(peer)?.verdict === 'suspect') return
    this.#context.emit({ type: 'undelivered', name, peer })
  }

  #list(claim: Claim, now: Instant): void {
    const peer = claim.name
    if (this.#byPeer.has(peer)) return
    const number = ++this.#listings
    const listing: Listing = { number, claim, transfers: new Map(), receptions: new Map(), unread: new Map() }
    this.#byNumber.set(number, listing)
    this.#byPeer.set(peer, listing)
    this.#strangers.onHello(peer)
    this.#context.emit({ type: 'join', listing: number, peer })
    this.#send(listing, HELLO, this.#serial, EMPTY, now)
    for (const [name, serial] of this.#closed) this.#send(listing, name, serial, EMPTY, now)
  }

  #unlist(listing: Listing): void {
    for (const transfer of listing.transfers.values()) this.#end(transfer)
    this.#byNumber.delete(listing.number)
    this.#byPeer.delete(listing.claim.name)
    this.#context.emit({ type: 'leave', listing: listing.number })
  }

  /** A peer whose statement was acknowledged by a host waits for an answer, even if the service has yet to read it. */
  #resign(name: string, serial: number, last: readonly Delivery[], now: Instant): void {
    const byListing = new Map(last.map((delivery) => [delivery.listing, delivery]))
    for (const listing of this.#byNumber.values()) {
      const delivery = byListing.get(listing.number)
      if (delivery !== undefined) this.#send(listing, name, delivery.serial, delivery.bytes, now)
      else if (listing.receptions.has(name)) this.#send(listing, name, serial, EMPTY, now)
    }
  }

  #close(name: string, serial: number): void {
    this.#roles.delete(name)
    this.#closed.set(name, serial)
    for (const { receptions, unread } of this.#byNumber.values()) {
      receptions.delete(name)
      unread.delete(name)
    }
  }

  #send(listing: Listing | undefined, name: string, serial: number, bytes: Uint8Array, now: Instant): void {
    if (listing === undefined) return
    const transfer = new Transfer(listing.number, name, serial, bytes)
    if (listing.transfers.size === 0 && now - (listing.measured?.at ?? now) > MEASUREMENT_LIFETIME_MS)
      listing.measured = undefined
    this.#end(listing.transfers.get(name))
    listing.transfers.set(name, transfer)
    this.#restartTimeout(transfer, now)
    this.#transmit(transfer, now)
  }

  #end(transfer: Transfer | undefined): void {
    if (transfer === undefined) return
    transfer.stall?.end()
    this.#timeouts.delete(transfer)
    this.#byNumber.get(transfer.listing)?.transfers.delete(transfer.name)
  }

  #transmit(transfer: Transfer, now: Instant, window: number = Math.ceil(SHARED_WINDOW / this.#timeouts.size)): void {
    const { name, serial } = transfer
    const peer = this.#claimOf(transfer)
    const header = { kind: 'tasks-part', targetInstance: peer.instance, name, serial, sentAt: Math.floor(now) } as const
    for (const part of transfer.take(Math.min(WINDOW, window)))
      this.#context.writer.bare(this.#routes.nextHop(peer), { ...header, ...part })
  }

  #onPart(part: TasksPart, peer: Claim): void {
    const { name, serial, sentAt } = part
    const role = this.#roles.get(name)
    const next = role === undefined ? part.count : this.#accept(part, this.#byPeer.get(peer.name))
    if (next === undefined) return
    const idleAt = role === 'host' ? undefined : this.#serial
    const users = name === HELLO ? this.#usersBeside(peer.name) : []
    const ack = { kind: 'tasks-ack', targetInstance: peer.instance, name, serial, sentAt, next, idleAt, users } as const
    this.#users.add(peer.name)
    this.#context.writer.bare(this.#routes.returnHop(peer), ack)
  }

  /** Returns the first part that is missing, or undefined for a statement that has been replaced. */
  #accept(part: TasksPart, listing: Listing | undefined): number | undefined {
    const { name, serial } = part
    let reception = listing?.receptions.get(name)
    if (listing === undefined || serial < (reception?.serial ?? 0)) return undefined
    if (reception?.serial !== serial) listing.receptions.set(name, (reception = new Reception(part)))
    const bytes = reception.add(part)
    if (bytes !== undefined) {
      const event = { type: 'received', name, listing: listing.number, serial, bytes } as const
      if (this.#isBlocked) listing.unread.set(name, event)
      else this.#context.emit(event)
    }
    return reception.next
  }

  /** The older ones are on the list that a newcomer gets from its seed. */
  #usersBeside(peer: string): readonly Instance[] {
    const names = [...this.#users].filter((name) => name !== peer).slice(-USERS_LIMIT)
    return names.flatMap((name) => this.#context.members.get(name)?.shown?.instance ?? [])
  }

  #onAck({ name, serial, sentAt, next, idleAt, users }: TasksAck, peer: Claim, now: Instant): void {
    const listing = this.#byPeer.get(peer.name)
    if (listing === undefined || sentAt > now) return
    // A longer one is a stall, which says little about the next.
    const sampleMs = Math.min(now - sentAt, this.#context.settings.probeTimeoutMs)
    listing.measured = { roundTrip: withSample(listing.measured?.roundTrip, sampleMs), at: now }
    const transfer = listing.transfers.get(name)
    if (transfer?.serial !== serial) return
    transfer.stall?.end()
    transfer.stall = undefined
    // A hello is repeated for as long as its answer names a stranger.
    if (name === HELLO) return this.#strangers.onAnswer(peer.name, users)
    if (next >= transfer.count) {
      this.#end(transfer)
      return this.#context.emit({ type: 'delivered', name, listing: transfer.listing, serial, idleAt })
    }
    if (!transfer.onAck(next, sentAt)) return
    this.#restartTimeout(transfer, now)
    this.#transmit(transfer, now)
  }

  #restartTimeout(transfer: Transfer, now: Instant): void {
    const firstMs = this.#timeoutMs(transfer)
    const waitMs = Math.min(firstMs * (1 << Math.min(transfer.retries, 7)), Math.max(firstMs, LONGEST_RETRY_MS))
    this.#timeouts.set(transfer, later(now, waitMs))
  }

  #timeoutMs({ listing }: Transfer): number {
    const { claim, measured } = this.#byNumber.get(listing) as Listing
    const roundTrip = measured?.roundTrip ?? this.#context.members.get(claim.name)?.roundTrip
    return Math.max(SHORTEST_RETRY_MS, 2 * this.#lateMs, roundTrip === undefined ? 0 : timeoutOf(roundTrip))
  }

  #claimOf({ listing }: Transfer): Claim {
    return (this.#byNumber.get(listing) as Listing).claim
  }
}

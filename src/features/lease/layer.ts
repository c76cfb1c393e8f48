/** Majority leases (src/docs/lease.md). The member list supplies addresses, and has no bearing on safety. */
import { ClockWatch } from '../../protocol/detection/stall.ts'
import type { Backpressure, Layer, LayerContext, LayerDefinition, Origin } from '../../protocol/layer.ts'
import type { PeerEvent } from '../../protocol/outbox.ts'
import type { Task } from '../../protocol/schedule.ts'
import { Deadlines } from '../../protocol/tools/deadlines.ts'
import { type Claim, type Instant, type Life } from '../../protocol/types.ts'
import type { Routes } from '../shared/routes/routes.ts'
import { Stall } from '../shared/routes/stall.ts'
import { STREAMS } from '../shared/streams/layer.ts'
import type { Proposal, RequestVote } from './ballot.ts'
import { Candidate } from './candidate.ts'
import { LEASE_BODIES, type LeaseMessage, type LeaseRequest } from './codec.ts'
import type { LeaseCommand, LeaseEvent, LeaseNotice } from './commands.ts'
import { Follower } from './follower.ts'
import type { LeaseSettings } from './settings.ts'
import { SharedTerm } from './shared-term.ts'
import { Voter } from './voter.ts'

export const LEASE: LayerDefinition = {
  name: 'leases',
  bodies: LEASE_BODIES,
  heldBytesOf: () => 0,
  create: (context, now) => new Leases(context, now),
}

/** Less than this is rounding or drift. */
const CLOCK_STEP_MS = 10

interface OpenLease {
  readonly settings: LeaseSettings
  readonly voter: Voter | undefined
  readonly candidate: Candidate
  readonly follower: Follower
  candidacy?: number
  mismatchReportedAt: number
}

class Leases implements Layer<LeaseCommand, LeaseMessage>, Task {
  readonly tasks: readonly Task[] = [this]
  readonly #context: LayerContext<LeaseEvent>
  readonly #routes: Routes
  /** The voters that owe a reply. Key: name. Bound: the members. */
  readonly #stalls = new Map<string, Stall>()
  /** Key: name. Bound: `LEASES_LIMIT`, which the client enforces. */
  readonly #leases = new Map<string, OpenLease>()
  /** Messages between this member's own candidates and voters. Bound: what one input causes. */
  readonly #loopback: LeaseMessage[] = []
  /** The service's clock minus this thread's. Transit time lowers each sample, so the largest is still a lower bound. */
  #clockOffset = -Infinity
  readonly #deadlines = new Deadlines<OpenLease>()
  /** Those whose deadline may have moved in the current input. */
  readonly #touched = new Set<OpenLease>()
  readonly #clocks = new ClockWatch(CLOCK_STEP_MS)
  #isBlocked = false

  constructor(context: LayerContext<LeaseEvent>, now: Instant) {
    const streams = context.layer(STREAMS)
    streams.relay(['lease-request', 'lease-reply', 'lease-vacancy'], now)
    this.#context = context
    this.#routes = streams.routes
  }

  get hasUnsent(): boolean {
    return this.#leases.values().some(({ candidate }) => candidate.isDraining)
  }

  /** The next holder's job must not begin beside one that is still finishing its batch. */
  extendsLeave(): boolean {
    return this.hasUnsent
  }

  /** A release is not acknowledged, so all of its copies must leave. */
  lingers(): boolean {
    return this.#leases.values().some(({ candidate }) => candidate.isReleasing)
  }

  command(command: LeaseCommand, now: Instant): void {
    if (command.type === 'clock') this.#clockOffset = Math.max(this.#clockOffset, command.now - now)
    else if (command.type === 'open') this.#open(command, now)
    else this.#apply(command, now)
    this.#flush(now)
  }

  receive(message: LeaseMessage, origin: Origin, now: Instant): void {
    const { sender, home } = origin
    if (home === undefined || !this.#context.memberRules.isOwn(message.targetInstance)) return
    if (message.kind === 'lease-request') this.#routes.onRequest(origin)
    else this.#endStall(sender.name)
    this.#dispatch(message, this.#context.members.get(sender.name)?.shown as Claim, now)
    this.#flush(now)
  }

  onPeer({ type, claim }: PeerEvent): void {
    if (type === 'leave') this.#endStall(claim.name)
  }

  earliest(): Instant | undefined {
    return this.#deadlines.earliest()
  }

  duties(now: Instant): void {
    for (let due = this.#deadlines.takeDue(now); due !== undefined; due = this.#deadlines.takeDue(now)) {
      this.#touched.add(due)
      due.follower.hint.expire(now)
      due.voter?.duties(now)
      due.candidate.duties(now)
    }
    this.#flush(now)
  }

  /** A suspend or a step of the wall clock can end a term before its deadline. */
  onWakeUp(_lateMs: number, now: Instant): void {
    if (!this.#clocks.leapt(now, this.#context.wallClock())) return
    this.#forEach(({ follower, candidate }) => {
      follower.hint.expire(now)
      candidate.duties(now)
    }, now)
  }

  onBackpressure({ isBlocked }: Backpressure, now: Instant): void {
    const wasBlocked = this.#isBlocked
    this.#isBlocked = isBlocked
    if (wasBlocked && !isBlocked) this.#forEach(({ candidate }) => candidate.onUnblocked(now), now)
  }

  onDepart(now: Instant): void {
    for (const [lease, { candidate }] of this.#leases)
      if (candidate.isDraining) this.#context.emit({ type: 'cut-short', lease })
    this.onEnd(now)
  }

  onEnd(now: Instant): void {
    this.#forEach(({ candidate }) => candidate.withdraw(now), now)
  }

  #forEach(action: (lease: OpenLease) => void, now: Instant): void {
    for (const lease of this.#leases.values()) {
      this.#touched.add(lease)
      action(lease)
    }
    this.#flush(now)
  }

  #open({ settings, hasStore, memory }: Extract<LeaseCommand, { type: 'open' }>, now: Instant): void {
    const { memberRules, randomness, wallClock } = this.#context
    const emit = (notice: LeaseNotice): void => this.#context.emit({ ...notice, lease: settings.name })
    const toServiceTime = (at: number): number => at + this.#clockOffset
    const follower = new Follower({ settings, shared: new SharedTerm(memory), wallClock, toServiceTime, emit })
    const { hint } = follower
    const voter = settings.voters.includes(memberRules.self.name)
      ? new Voter({ settings, hint, wallClock, emit, send: (to, message) => this.#send(to, message) }, hasStore, now)
      : undefined
    const candidate = new Candidate({
      settings,
      openedAt: now,
      wallClock,
      emit,
      random: randomness('messages'),
      isBusy: () => this.#isBlocked,
      toServiceTime,
      onGain: (token, at) => hint.end(token - 1, at),
      request: (to, proposal, at) => this.#request(to, settings, proposal, at as Instant),
    })
    const lease: OpenLease = { settings, voter, candidate, follower, mismatchReportedAt: -Infinity }
    this.#leases.set(settings.name, lease)
    this.#touched.add(lease)
    emit({ type: 'opened' })
  }

  #apply(command: Extract<LeaseCommand, { lease: string }>, now: Instant): void {
    const lease = this.#leases.get(command.lease) as OpenLease
    this.#touched.add(lease)
    switch (command.type) {
      case 'campaign':
        lease.candidacy = command.candidacy
        return lease.candidate.campaign(command.memory && new SharedTerm(command.memory), now)
      case 'job':
        return lease.candidate.setJob(command.hasJob)
      case 'retire':
        return lease.candidate.retire(now)
      case 'release':
        if (lease.candidacy === command.candidacy) lease.candidate.withdraw(now)
        return this.#context.emit({ ...command, type: 'released' })
      case 'expire':
        return lease.candidate.expire(command.token, now)
      case 'resign':
        return lease.candidate.resign(command.token, command.keepsVotes, now)
      case 'stored':
        return lease.voter?.onStored(command.token, now)
    }
  }

  #dispatch(message: LeaseMessage, sender: Claim, now: Instant): void {
    const lease = this.#leases.get(message.lease)
    if (lease !== undefined) this.#touched.add(lease)
    switch (message.kind) {
      case 'lease-request':
        if (lease === undefined) return this.#refuse(sender, message, 'unknown', 0)
        if (message.fingerprint === lease.settings.fingerprint) return lease.voter?.onRequest(sender, message, now)
        this.#reportMismatch(lease, sender, now)
        return this.#refuse(sender, message, 'mismatch', lease.voter?.onMismatch(sender, message, now) ?? 0)
      case 'lease-reply':
        if (lease !== undefined && message.verdict === 'mismatch') this.#reportMismatch(lease, sender, now)
        lease?.follower.onReply(sender.name, message, lease.candidate.ballot, now)
        return lease?.candidate.onReply(sender.name, message, now)
      case 'lease-vacancy':
        if (message.holder !== undefined) lease?.follower.onNotice(sender.name, message.holder, now)
        if ((message.holder?.remainingMs ?? 0) === 0) lease?.candidate.onVacancy(sender.name, now)
    }
  }

  #refuse(
    { name, instance }: Life,
    { lease, round, action }: LeaseRequest,
    verdict: 'unknown' | 'mismatch',
    waitMs: number,
  ): void {
    if (action === 'release') return
    this.#send(name, { kind: 'lease-reply', targetInstance: instance, lease, round, verdict, token: 0, waitMs })
  }

  /** Limited here, so that events do not pile up for a blocked service. */
  #reportMismatch(lease: OpenLease, { name }: Life, now: Instant): void {
    if (now - lease.mismatchReportedAt < lease.settings.leaseMs) return
    lease.mismatchReportedAt = now
    this.#context.emit({ type: 'mismatch', lease: lease.settings.name, member: name })
  }

  #request(
    to: string,
    { name, fingerprint }: LeaseSettings,
    proposal: Proposal,
    now: Instant,
  ): ReturnType<RequestVote> {
    const claim = this.#claimOf(to)
    if (claim === undefined) return 'absent'
    this.#send(to, { kind: 'lease-request', targetInstance: claim.instance, lease: name, fingerprint, ...proposal })
    if (proposal.action !== 'release' && claim !== this.#context.memberRules.self) this.#awaitReply(claim, now)
    return undefined
  }

  #awaitReply(voter: Claim, now: Instant): void {
    const roundTripMs = this.#context.members.get(voter.name)?.roundTrip?.smoothedMs ?? 0
    const stall = this.#stalls.getOrInsertComputed(voter.name, () => new Stall(2 * roundTripMs, now))
    stall.onRetry(now)
    this.#routes.search(voter, stall, 0, now)
  }

  #endStall(name: string): void {
    this.#stalls.get(name)?.end()
    this.#stalls.delete(name)
  }

  #send(to: string, message: LeaseMessage): void {
    const claim = this.#claimOf(to)
    if (claim?.instance !== message.targetInstance) return
    if (claim === this.#context.memberRules.self) return void this.#loopback.push(message)
    const hop = message.kind === 'lease-request' ? this.#routes.nextHop(claim) : this.#routes.returnHop(claim)
    this.#context.writer.bare(hop, message)
  }

  #claimOf(name: string): Claim | undefined {
    const { members, memberRules } = this.#context
    if (name === memberRules.self.name) return memberRules.self
    const entry = members.get(name)
    return entry?.isListed ? entry.shown : undefined
  }

  /** Ends each input. */
  #flush(now: Instant): void {
    while (this.#loopback.length > 0)
      this.#dispatch(this.#loopback.shift() as LeaseMessage, this.#context.memberRules.self, now)
    for (const lease of this.#touched) {
      const dueAt = Math.min(lease.candidate.dueAt, lease.voter?.dueAt ?? Infinity, lease.follower.hint.dueAt)
      if (dueAt === Infinity) this.#deadlines.delete(lease)
      else this.#deadlines.set(lease, dueAt as Instant)
    }
    this.#touched.clear()
  }
}

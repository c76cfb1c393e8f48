/**
 * Judges a run by guarantees.md, joins-and-leaves.md, lease.md and tuning.md. It sees the members only through the public
 * API, and shares no code with the simulator's checkers, so a mistake in those is not repeated here.
 */
import type { LeaveReason, Member } from '../../src/index.ts'
import {
  type Case,
  DELAYED_DETECTION,
  type Excuse,
  FIRST_LIST,
  LONG_FAULT,
  NEVER_MET,
  STALL_WITH_LOSS,
  TWO_STEPS_BEHIND,
} from './excuses.ts'
import type { Metadata } from './set-ups.ts'
import { type Call, isRunning, type Process, type World } from './world.ts'

/** The rules, each with its excuses. */
export const RULES = {
  'events come in order': [],
  'the list equals the events': [],
  'no event follows leave()': [],
  'an address has one listed peer': [],
  'a peer never goes back to an earlier state': [],
  'the reason of a leave is true': [],
  'brief faults remove nobody': [LONG_FAULT, STALL_WITH_LOSS],
  'a graceful leave is reported as left': [LONG_FAULT, STALL_WITH_LOSS, FIRST_LIST],
  'a single failure is detected within detectionMostMs': [DELAYED_DETECTION],
  'lists agree within convergenceMs': [NEVER_MET],
  'a member with peers is joined': [],
  'a lease has at most one holder': [],
  'tokens rise': [],
  'a majority has a holder': [NEVER_MET],
  'a rotation drops no packet': [TWO_STEPS_BEHIND],
  'calls succeed': [],
  'leave() ends within a second': [],
  'a drain ends within 8 s': [],
  'a drain finishes its handlers': [],
  'a call before the flag gets its reply': [],
  'the flag leaving is true and final': [],
  'a lost packet costs start() a retry': [],
  'nothing throws or closes a member': [],
} as const satisfies Record<string, readonly Excuse[]>

export type Rule = keyof typeof RULES

export interface Violation {
  readonly rule: Rule
  readonly detail: string
}

type Removal = Pick<Case, 'observer' | 'peer' | 'reason'>

type EventType = keyof typeof MAY_FOLLOW

/** The states of a peer in which an event about it may come. */
const MAY_FOLLOW = {
  join: [undefined],
  update: ['alive', 'suspect'],
  suspect: ['alive'],
  recover: ['suspect'],
  leave: ['alive', 'suspect'],
} as const

/** Timers are rounded up to a millisecond. */
const LEAVE_MS = 1001
const DRAIN_MS = 8001

/** A join takes a handshake, a page, an introduction and the validation of the address. */
const JOIN_ROUND_TRIPS = 4

/** A peer, as the events so far describe it. */
interface Listing {
  readonly peer: Process
  readonly state: 'alive' | 'suspect'
  readonly revision: number
}

/** What one process has reported. */
interface View {
  /** Key: the peer's name. */
  readonly list: Map<string, Listing>
  /** The same, but a leave removes nothing. */
  readonly latest: Map<string, Listing>
  readonly listedAt: Map<Process, number>
  readonly left: Set<Process>
  readonly leaving: Set<Process>
  hasStarted: boolean
}

const label = ({ host, number }: Process): string => `${host}#${number}`

export class Oracle {
  /** The first of each rule. */
  readonly violations: Violation[] = []
  /** Since when the lists, the lease and the calls have all been settled. */
  settledAt: number | undefined
  readonly #world: World
  readonly #views = new Map<Process, View>()
  #token = -Infinity

  constructor(world: World) {
    this.#world = world
    world.on('process', (process) => this.#watch(process))
    world.on('gain', (process, token) => {
      world.log?.(`${process.host} gains the lease with token ${token}`)
      if (token <= this.#token) this.report('tokens rise', `${label(process)} has ${token} after ${this.#token}`)
      this.#token = token
    })
  }

  /** To be called when the operation begins. The starts before it are not judged. */
  begin(): void {
    for (const [{ cluster }, view] of this.#views) view.hasStarted = cluster.state === 'running'
  }

  /** To be called after each event. Returns whether the verdict is certain. */
  check(): boolean {
    const { now, calmAt, holders, calls, bounds, setUp } = this.#world
    if (holders.length > 1) this.report('a lease has at most one holder', holders.map(label).join(' and '))
    for (const process of this.#world.processes) this.#checkStart(process)
    const isSettled = this.#listsAgree() && !this.#lacksHolder() && !calls.some(isOpen) && !this.#isStarting()
    this.settledAt = isSettled ? (this.settledAt ?? now) : undefined
    if (this.settledAt === undefined) return now > calmAt + bounds.convergenceMs
    // Without a member, no further event may come.
    if (this.#world.running.length === 0 && now >= calmAt) return true
    // By then, a probe that began after the last change has ended.
    return now > Math.max(this.settledAt, calmAt) + 2 * setUp.probeIntervalMs
  }

  /** To be called once, when the verdict is certain. */
  finish(): void {
    const { running, calls } = this.#world
    const listsAgree = this.#listsAgree()
    if (!listsAgree) this.report('lists agree within convergenceMs', this.#world.sim.why())
    if (this.#lacksHolder()) this.report('a majority has a holder', 'the lease is vacant')
    for (const call of calls) this.#checkCall(call)
    for (const process of running) {
      const { cluster } = process
      const who = label(process)
      if (cluster.state !== 'running') this.report('calls succeed', `${who} is ${cluster.state} after start()`)
      if (listsAgree && cluster.size > 1 && !cluster.joined) this.report('a member with peers is joined', who)
      if (cluster.stats().received.dropped.seal > 0) this.report('a rotation drops no packet', who)
    }
  }

  /** Records a violation, unless a limit of the manual excuses it. */
  report(rule: Rule, detail: string, removal?: Removal): void {
    const world = this.#world
    const listedAt = (one: Process, other: Process): number | undefined => this.#views.get(one)!.listedAt.get(other)
    const excuses: readonly Excuse[] = RULES[rule]
    const excuse = excuses.find(({ applies }) => applies({ ...removal!, world, listedAt }))
    if (excuse !== undefined) return world.log?.(`excused: ${rule} ("${excuse.limit}")`)
    if (this.violations.some((violation) => violation.rule === rule)) return
    this.violations.push({ rule, detail })
    world.log?.(`VIOLATION: ${rule}: ${detail}`)
  }

  #watch(observer: Process): void {
    const { cluster } = observer
    const view: View = {
      list: new Map(),
      latest: new Map(),
      listedAt: new Map(),
      left: new Set(),
      leaving: new Set(),
      hasStarted: false,
    }
    this.#views.set(observer, view)
    for (const type of ['join', 'update', 'suspect', 'recover'] as const) {
      cluster.on(type, (member: Member<Metadata>) => this.#onEvent(observer, type, member))
    }
    cluster.on('leave', (member, reason) => this.#onEvent(observer, 'leave', member, reason))
    cluster.on('warning', ({ message }) => this.#world.log?.(`${observer.host} warns: ${message}`))
    cluster.on('error', ({ message }) => this.report('nothing throws or closes a member', message))
  }

  #onEvent(observer: Process, type: EventType, member: Member<Metadata>, reason?: LeaveReason): void {
    // A process that is killed finishes its turn, but nobody hears it.
    if (observer.failedAt !== undefined) return
    const world = this.#world
    const { list, latest, listedAt, left, leaving } = this.#views.get(observer)!
    const peer = world.processOf(member)
    const event = `${label(observer)} emits ${type} for ${label(peer)}${reason === undefined ? '' : ` (${reason})`}`
    world.log?.(event)

    const before = list.get(member.name)
    const mayFollow: readonly unknown[] = MAY_FOLLOW[type]
    const isOwnName = member.name === observer.cluster.self.name
    if (!mayFollow.includes(before?.state) || (before?.peer ?? peer) !== peer || isOwnName) {
      this.report('events come in order', event)
    }
    const { self } = observer.cluster
    const mayDrain = world.hasHandlers && self.leaving === true && self.state !== 'left'
    if (observer.leftAt !== undefined && !mayDrain) this.report('no event follows leave()', event)
    if (member.leaving ? peer.leftAt === undefined : leaving.has(peer)) {
      this.report('the flag leaving is true and final', event)
    }
    if (member.leaving) leaving.add(peer)

    const state = type === 'suspect' || (type === 'update' && before?.state === 'suspect') ? 'suspect' : 'alive'
    const listing: Listing = { peer, state, revision: member.metadata.revision }
    if (left.has(peer) || isOlder(listing, latest.get(member.name))) {
      this.report('a peer never goes back to an earlier state', event)
    }
    latest.set(member.name, listing)
    if (!listedAt.has(peer)) listedAt.set(peer, world.now)
    if (type === 'leave') list.delete(member.name)
    else list.set(member.name, listing)
    if (reason === 'left') left.add(peer)

    this.#checkList(observer, event)
    if (reason !== undefined) this.#checkRemoval({ observer, peer, reason }, event)
  }

  #checkList(observer: Process, event: string): void {
    const { list } = this.#views.get(observer)!
    const peers = observer.cluster.peers()
    const matches = ({ name, instance, state, metadata }: Member<Metadata>): boolean => {
      const listing = list.get(name)
      const isSame = listing?.peer.cluster.self.instance === instance
      return isSame && listing.state === state && listing.revision === metadata.revision
    }
    if (peers.length !== list.size || !peers.every(matches)) this.report('the list equals the events', event)
    const addresses = new Set(peers.map(({ address }) => address))
    if (addresses.size < peers.length) this.report('an address has one listed peer', event)
  }

  #checkRemoval(removal: Removal, event: string): void {
    const { peer, reason } = removal
    const { now, bounds, processes } = this.#world
    const hasSuccessor = this.#world.processOn(peer.host) !== peer
    if ((reason === 'left' && peer.leftAt === undefined) || (reason === 'replaced' && !hasSuccessor)) {
      this.report('the reason of a leave is true', event)
    }
    if (isRunning(peer)) {
      this.report('brief faults remove nobody', event, removal)
    } else if (peer.failedAt === undefined) {
      if (reason !== 'left') this.report('a graceful leave is reported as left', event, removal)
    } else if (now - peer.failedAt > bounds.detectionMostMs) {
      if (processes.some((other) => other !== peer && other.failedAt !== undefined)) return
      const detail = `${event} after ${Math.round(now - peer.failedAt)} ms`
      this.report('a single failure is detected within detectionMostMs', detail, removal)
    }
  }

  /** A handshake is repeated after `requestTimeoutMs`. The retry may find its seed still starting, and need another. */
  #checkStart(process: Process): void {
    const view = this.#views.get(process)!
    if (view.hasStarted || process.cluster.state !== 'running') return
    view.hasStarted = true
    const { now, setUp, roundTripMs, faultCount, packets } = this.#world
    const tookMs = now - process.startedAt
    this.#world.log?.(`${process.host} has started in ${Math.round(tookMs)} ms`)
    if (faultCount > 1 || faultCount > packets.lost) return
    // It first probes its predecessor, which may still hold the name.
    const nameMs = process.hasMoved ? setUp.probeIntervalMs : 0
    if (tookMs > nameMs + 2 * setUp.requestTimeoutMs + JOIN_ROUND_TRIPS * roundTripMs) {
      this.report('a lost packet costs start() a retry', `${label(process)} took ${Math.round(tookMs)} ms`)
    }
  }

  #checkCall(call: Call): void {
    const { process, method, at, settledAt = at, rejectedWith } = call
    const what = `${method}() of ${label(process)}`
    if (isOpen(call)) this.report('calls succeed', `${what} has not settled`)
    if (rejectedWith !== undefined && call.to !== undefined) {
      if (this.#isNearlyCalm()) this.report('a call before the flag gets its reply', `${what}: ${rejectedWith}`)
    } else if (rejectedWith !== undefined && (method === 'leave' || isRunning(process))) {
      this.report('calls succeed', `${what} rejects with ${rejectedWith}`)
    }
    if (method !== 'leave') return
    const { hasHandlers } = this.#world
    // A stalled process runs no code, so it cannot end a call.
    const dueAt = Math.max(at + (hasHandlers ? DRAIN_MS : LEAVE_MS), ...process.stalls.map(({ until }) => until + 1))
    const rule = hasHandlers ? 'a drain ends within 8 s' : 'leave() ends within a second'
    if (settledAt > dueAt) this.report(rule, `${what} took ${Math.round(settledAt - at)} ms`)
    if (call.handlers && process.stalls.length === 0) this.report('a drain finishes its handlers', what)
  }

  /** Whether the faults were only leaves, duplicates and one lost packet. A drain waits a second for a silent caller. */
  #isNearlyCalm(): boolean {
    const { packets, cuts, processes } = this.#world
    const isWell = ({ stalls, failedAt }: Process): boolean => stalls.length === 0 && failedAt === undefined
    return packets.lost <= 1 && packets.delayed + cuts.length === 0 && processes.every(isWell)
  }

  #listsAgree(): boolean {
    const { running } = this.#world
    return running.every((observer) => {
      const { list } = this.#views.get(observer)!
      if (list.size !== running.length - 1) return false
      for (const { peer, state, revision } of list.values()) {
        if (!isRunning(peer) || state !== 'alive' || revision !== peer.revision) return false
      }
      return true
    })
  }

  #lacksHolder(): boolean {
    const { voters, running, holders } = this.#world
    const hasMajority = running.filter(({ host }) => voters.includes(host)).length > voters.length / 2
    return hasMajority && !holders.some(isRunning)
  }

  #isStarting(): boolean {
    return this.#world.running.some((process) => !this.#views.get(process)!.hasStarted)
  }
}

function isOpen({ settledAt, process }: Call): boolean {
  return settledAt === undefined && process.failedAt === undefined
}

function isOlder({ peer, revision }: Listing, than: Listing | undefined): boolean {
  return than !== undefined && (peer === than.peer ? revision < than.revision : peer.number < than.peer.number)
}

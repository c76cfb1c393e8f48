/** Keeps an assignment up to date with the hosts' lists and holdings, in slices. */
import type { Warn } from '../../cluster/client/warn.ts'
import type { Surroundings } from '../../runtime/surroundings.ts'
import { Alarm } from './alarm.ts'
import { assign, type Assignment, type Candidate } from './assignment.ts'
import { type Catalog, catalogOf } from './catalog.ts'
import type { Claims } from './claims.ts'
import { Declarations } from './declarations.ts'
import { type Id, idOf, type Job, NO_KEYS, type OwnKeys, ownKeysOf } from './keys.ts'
import { Lists } from './lists.ts'
import { Loans } from './loans.ts'
import type { Peer } from './peer.ts'
import { previousAssignment } from './previous-release.ts'
import { Reloads } from './reloads.ts'
import type { Runner } from './runner.ts'
import { ShareKeeper } from './share-keeper.ts'
import type { Declaration, Offer, Statement } from './statement.ts'
import type { TaskKey } from './types.ts'

/**
 * After a change each host declares, which mostly confirms the assignment. So those wait 1 ms for so many keys, and for
 * the answers to this member's claims.
 */
const KEYS_PER_REST_MS = 500

export interface PlannerParts {
  readonly name: string
  readonly self: string
  readonly surroundings: Pick<Surroundings, 'now' | 'timer' | 'randomness'>
  readonly warn: Warn
  readonly peers: ReadonlyMap<number, Peer>
  readonly claims: Claims
  readonly runner: Runner
  readonly nextSerial: () => number
  readonly hasMetAll: () => boolean
  readonly wake: () => void
}

export class Planner {
  readonly loans: Loans
  minHosts = 1
  weight = 1
  /** From `set()` until `clear()`. */
  hasKeys = false
  readonly #parts: PlannerParts
  readonly #lists: Lists
  readonly #declarations: Declarations
  readonly #keeper: ShareKeeper
  readonly #reloads: Reloads
  readonly #rest: Alarm
  /** Key: a peer, or this planner for its own member. */
  readonly #ranks = new WeakMap<object, number>()
  /** The latest `set()`, until a job takes it. */
  #given: readonly TaskKey[] | undefined
  #own: OwnKeys | undefined
  /** It is finished before the next begins, so that constant changes starve nothing. */
  #job: Job<void> | undefined
  #catalog: Catalog | undefined
  #assignment: Assignment | undefined
  /** What it was made for: the hosts with their lists, and the versions of their holdings. */
  #input: string | undefined
  #versions = ''
  /** Whether it has ever known all peers' keys. Until then it would claim far too many. */
  #hasHeardAll = false
  #isStandingBy = false
  /** As of the previous step. */
  #hostsBefore = 0

  constructor(parts: PlannerParts) {
    const { surroundings, peers, nextSerial } = parts
    const declarations = new Declarations(peers, nextSerial)
    const mayLend = (id: Id): boolean => this.#assignment?.mayLend(id) === true
    this.#parts = parts
    this.#lists = new Lists(peers)
    this.#declarations = declarations
    this.loans = new Loans({ ...parts, mayLend, onChange: (recalled) => this.#onLoans(recalled) })
    this.#keeper = new ShareKeeper({ ...parts, declarations, lent: this.loans.lent, hasSet: this.#hasSet })
    this.#reloads = new Reloads(surroundings, () => this.#replan())
    this.#rest = new Alarm(surroundings)
  }

  /** Those that take keys, this member included. */
  get hostCount(): number {
    return this.#parts.peers.values().reduce((count, { digest = 0 }) => count + Math.sign(digest), Number(this.hasKeys))
  }

  /** Whether this member is a host, and follows an assignment. */
  get isAssigned(): boolean {
    return this.hasKeys && this.#assignment !== undefined
  }

  /** From the first `set()` until its list can be offered. */
  get isPreparing(): boolean {
    return this.hasKeys && this.#own === undefined
  }

  /** How many of its keys wait because there is no assignment. */
  get unassigned(): number {
    return this.#assignment === undefined ? (this.#own?.ids.size ?? 0) : 0
  }

  keysOf(id: Id): readonly TaskKey[] {
    return this.#own?.byId.get(id) as readonly TaskKey[]
  }

  idOf(key: TaskKey): Id {
    return this.#own?.ids.get(String(key)) ?? idOf(this.#parts.name, key)
  }

  ownerOf(id: Id): string | undefined {
    return this.#assignment?.ownerOf(id)
  }

  read(peer: Peer, statement: Statement): void {
    const { declaration, session, isHost } = statement
    this.#lists.read(peer, statement)
    peer.isOld = declaration === undefined && session !== 0
    peer.weight = declaration?.weight ?? 1
    if (isHost && declaration?.isFailing === false) peer.fitSince ??= this.#parts.surroundings.now()
    else peer.fitSince = undefined
    if (declaration !== undefined) this.#declarations.read(peer, declaration)
  }

  write(peer: Peer): Offer & { readonly declaration: Declaration } {
    const own = { weight: this.weight, isFailing: this.loans.isFailing, side: peer.ownSide }
    return { ...this.#lists.write(peer), declaration: { ...own, ...this.#declarations.write(peer) } }
  }

  set(keys: readonly TaskKey[]): void {
    this.hasKeys = true
    this.#given = keys
  }

  clear(): void {
    this.hasKeys = false
    this.#given = this.#job = undefined
    this.loans.clear()
    this.#adopt(undefined)
    this.#dropAssignment()
    this.#rest.cancel()
  }

  /** Begins the work for a new `set()` at once, so that a small one shows in `ownerOf`. Returns whether there was one. */
  begin(hasTime: () => boolean): boolean {
    if (this.#given === undefined || this.#job !== undefined) return false
    this.advance(hasTime)
    return true
  }

  /** Returns whether it has caught up. */
  advance(hasTime: () => boolean): boolean {
    const { peers, runner, hasMetAll } = this.#parts
    this.#lists.complete()
    this.#hasHeardAll ||= hasMetAll() && peers.values().every(({ isKnown }) => isKnown)
    this.#updateStandBy()
    if (this.hostCount < this.minHosts) {
      for (const id of runner.ids) runner.stop(id, 'moved')
      this.#dropAssignment()
    }
    this.#keeper.update()
    while ((this.#job ??= this.#nextJob()) !== undefined) {
      if (this.#job.next().done === true) this.#job = undefined
      if (!hasTime()) return false
    }
    return true
  }

  readonly #hasSet = (id: Id): boolean => this.#own?.byId.has(id) === true

  /**
   * If a host goes before this one has heard all, it offers an empty list until then, so that the keys go to hosts that can
   * start them. Doing so any sooner would let each host of a slow cold start take itself for the only one.
   */
  #updateStandBy(): void {
    const { hostCount } = this
    const standsBy = !this.#hasHeardAll && (this.#isStandingBy || hostCount < this.#hostsBefore)
    this.#hostsBefore = hostCount
    if (standsBy === this.#isStandingBy) return
    this.#isStandingBy = standsBy
    this.#adopt(this.#own)
  }

  /** An assignment has its turn between two calls of `set()`. */
  #nextJob(): Job<void> | undefined {
    const given = this.#given
    this.#given = undefined
    return given === undefined ? this.#assignmentJob() : this.#prepare(given)
  }

  *#prepare(keys: readonly TaskKey[]): Job<void> {
    const own = yield* ownKeysOf(this.#parts.name, keys, this.#own)
    yield
    this.#adopt(own)
    this.#lists.complete()
    yield
    yield* this.#assignmentJob() ?? []
  }

  #assignmentJob(): Job<void> | undefined {
    if (!this.#hasHeardAll || this.hostCount < this.minHosts) return undefined
    const hosts = this.#hosts()
    // Also for a member without keys, whose `ownerOf()` must be right too.
    const isPrevious = this.#parts.peers.values().some(({ isOld }) => isOld)
    const fields = hosts.map(({ name, list, weight, isFailing }) => `${list.digest} ${weight} ${isFailing} ${name}`)
    const input = [isPrevious, ...fields].join('\n')
    // Its own holdings count too, or its assignment could differ from that of its peers for good.
    const versions = isPrevious ? '' : hosts.map(({ holdings }) => holdings.version).join()
    const mayWait = (): boolean => this.#rest.isSet || this.#parts.claims.awaitsAnswer
    if (input === this.#input && (versions === this.#versions || mayWait())) return undefined
    this.#input = input
    this.#versions = versions
    return this.#follow(isPrevious ? previousAssignment(hosts) : this.#assign(hosts))
  }

  /** Those that offer keys. */
  #hosts(): readonly Candidate[] {
    const { peers, self } = this.#parts
    const { weight, loans } = this
    const hosts: Candidate[] = []
    const add = (source: object, host: Omit<Candidate, 'rank'>): void => {
      if (host.list.ids.length > 0) hosts.push(Object.assign(host, { rank: this.#rankOf(source, host.name) }))
    }
    const list = this.#lists.own ?? NO_KEYS
    add(this, { name: self, list, holdings: this.#declarations.own, weight, isFailing: loans.isFailing })
    for (const peer of peers.values()) {
      const isFailing = peer.fitSince === undefined
      add(peer, {
        name: peer.name,
        list: peer.list ?? NO_KEYS,
        holdings: peer.holdings,
        weight: peer.weight,
        isFailing,
      })
    }
    return hosts
  }

  #rankOf(source: object, name: string): number {
    return this.#ranks.getOrInsertComputed(source, () => idOf(this.#parts.name, name) / Number.MAX_SAFE_INTEGER)
  }

  *#assign(hosts: readonly Candidate[]): Job<Assignment> {
    const lists = [...new Map(hosts.map(({ list }) => [list.digest, list])).values()]
    this.#reloads.update(hosts)
    const catalog = (this.#catalog = this.#catalog?.isOf(lists) === true ? this.#catalog : yield* catalogOf(lists))
    const assignment = yield* assign(hosts, catalog, this.#reloads.isUnderWay)
    if (catalog.ids.length > 0) this.#rest.set(Math.ceil(catalog.ids.length / KEYS_PER_REST_MS), this.#parts.wake)
    return assignment
  }

  *#follow(job: Job<Assignment>): Job<void> {
    const assignment = yield* job
    if (this.hostCount < this.minHosts) return this.#dropAssignment()
    this.#assignment = assignment
    this.#keeper.follow(assignment.shareOf(this.#parts.self))
  }

  /** Without a claim, a recalled key would count for its borrower, which would then give up another. */
  #onLoans(recalled: readonly Id[]): void {
    this.#keeper.change(() => true, this.#assignment === undefined ? [] : recalled)
    this.#replan()
  }

  #replan(): void {
    this.#input = undefined
    this.#parts.wake()
  }

  /** A key that this member has dropped stops at once. */
  #adopt(own: OwnKeys | undefined): void {
    const { runner, peers } = this.#parts
    this.#own = own
    runner.keepOnly(own?.byId)
    if (!this.#lists.offer(own && (this.#isStandingBy ? NO_KEYS : own.list))) return
    this.loans.keepOnly(this.#hasSet)
    this.#keeper.change(this.#hasSet)
    this.#input = undefined
    for (const peer of peers.values()) peer.notify()
  }

  #dropAssignment(): void {
    if (this.#assignment !== undefined) this.#keeper.follow({ claims: [], surplus: new Map(), free: [] })
    this.#assignment = this.#input = undefined
    this.#reloads.update([])
  }
}

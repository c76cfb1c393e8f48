/** The member under test. It uses every feature, and each of its handlers and callbacks reports that it runs. */
import { Cluster } from '../../src/index.ts'
import type { ClusterPool, ClusterState, Lease, LeaveOptions, Member, Message } from '../../src/index.ts'
import { ordinaryMetadata } from '../ordinary.ts'
import { type Ending, ENDINGS, Failures, never } from './failures.ts'
import { KEYS, PEER, type Peers, SUBJECT } from './peers.ts'
import { Resources } from './resources.ts'
import type { World } from './worlds.ts'

/** Notes a broken rule. It does not throw, since the cluster would catch that in a handler. */
export type Check = (holds: boolean, otherwise: string) => void

interface Setup {
  readonly world: World
  readonly peers: Peers
  readonly check: Check
  readonly catchesErrors: boolean
  readonly options: (subject: Subject) => object
}

const MEMBER_EVENTS = ['join', 'update', 'suspect', 'recover', 'leave'] as const

/** How long the lease's job takes to stop. */
const WIND_DOWN_MS = 60

export class Subject {
  readonly world: World
  readonly peers: Peers
  readonly check: Check
  readonly failures: Failures
  readonly resources: Resources
  readonly options: Record<string, unknown>
  readonly cluster: Cluster<object>
  readonly pool: ClusterPool<object>
  /** An observer has none. */
  lease: Lease | undefined
  /** The latest request. */
  request: Message | undefined
  /** The calls that end something, once they have been made. */
  readonly called = new Set<'leave' | 'close' | 'pool.close'>()
  /** The numbers of the messages that the cluster has accepted. */
  readonly accepted = { sent: [] as number[], published: [] as number[] }
  /** Those that it has accepted in calm times, when neither a gap nor a count of losses can stand for them. */
  readonly owed: number[] = []
  /** The fields of the metadata, as the calls so far should have left them. */
  readonly metadata: Record<string, unknown> = { ...ordinaryMetadata(SUBJECT) }
  /** The peers, according to the events so far. */
  readonly listed = new Map<string, Member>()
  readonly openClients = new Set<object>()
  readonly termSignals: AbortSignal[] = []
  /** Whether it has left with nothing in the way, so that the peer must learn of that and get all messages. */
  isGraceful = false
  /** Within leave(), a term's abort listener can still change the metadata. */
  hasLeaveReturned = false
  hasEmittedClose = false
  /** Whether its accepted work has ended, and no call has given it more since. */
  isDrained = false
  /** Whether messages may wait behind a handler that never ends. */
  hasStuckQueue = false
  /** Whether some that it accepted while it ran are sure to, so that a leave must reject. */
  hasStuckMessages = false
  /** How many jobs and calls are open for which a leave must wait. */
  #awaited = 0
  #number = 0
  #next: { readonly name: string; readonly act: () => Ending } | undefined

  constructor({ world, peers, check, catchesErrors, options }: Setup) {
    this.world = world
    this.peers = peers
    this.check = check
    this.failures = new Failures(catchesErrors, check)
    this.resources = new Resources(world.surroundings('subject'), (error) => this.failures.onArrival('uncaught', error))
    const onHandlerError = (error) => {
      this.failures.onArrival('onHandlerError', error)
      return this.#inHandler('onHandlerError')
    }
    this.options = {
      ...world.options,
      name: SUBJECT,
      seeds: peers.seeds,
      keys: KEYS,
      metadata: { ...this.metadata },
      leaveOn: ['SIGTERM'],
      admit: () => this.inCallback('admit', true),
      readMetadata: (raw) => this.inCallback('readMetadata', raw),
      readMessage: (raw) => this.inCallback('readMessage', raw),
      readPresence: (raw) => this.inCallback('readPresence', raw),
      ...(catchesErrors && { onHandlerError }),
      ...options(this),
    }
    this.cluster = new Cluster(this.options, this.resources.surroundings)
    this.#followMembers()
    this.#listen()
    this.pool = this.#createPool()
    if (this.observes) return
    this.#subscribe()
    this.#serve()
    this.cluster.presence.set('first', 1)
    this.campaign()
  }

  get observes(): boolean {
    return this.options['observe'] === true
  }

  get hasKeySource(): boolean {
    return typeof this.options['keys'] === 'function'
  }

  /** Within a handler, `state` follows leave() and close() only once that handler has returned. */
  get isEnding(): boolean {
    return this.called.has('leave') || this.called.has('close') || ['leaving', 'closed'].includes(this.cluster.state)
  }

  /** Whether nothing can excuse a failed call to the peer. */
  get isCalm(): boolean {
    const isListed = this.cluster.member(PEER) !== undefined
    return this.world.faults?.hasStruck === false && isListed && this.cluster.state === 'running' && !this.isEnding
  }

  /** From leave() until its announcement. The API does not show when the drain ends within that time. */
  get mayBeDraining(): boolean {
    const { state, self } = this.cluster
    return state === 'leaving' && self.leaving === true && self.state !== 'left'
  }

  get mustBeDraining(): boolean {
    const isCutShort = this.called.has('close') || this.world.faults?.hasStruck !== false
    return this.mayBeDraining && this.#awaited > 0 && !isCutShort
  }

  /** Whether the peer must get a message that is accepted now. */
  get mustDeliver(): boolean {
    return this.isCalm || (this.mustBeDraining && this.cluster.member(PEER) !== undefined)
  }

  /** For a job or a call of its own, which must keep a drain open. */
  async holdsDrain(work: Promise<unknown>): Promise<void> {
    this.#awaited++
    await work.finally(() => this.#awaited--)
  }

  nextNumber(): number {
    return ++this.#number
  }

  /** Acts once, when that handler or callback next runs. A handler then ends as `act` says. */
  onNext(name: string, act: () => Ending): void {
    this.#next = { name, act }
  }

  inCallback<Result>(name: string, result?: Result): Result {
    this.#visit(name)
    return result
  }

  /** `how` is any call that leaves. */
  leave(how: () => Promise<unknown> = () => this.cluster.leave()): Promise<unknown> {
    if (!this.isEnding) this.isGraceful = this.isCalm
    this.#noteEnd('leave', ['leaving', 'closed'])
    const leaving = how()
    this.hasLeaveReturned = true
    return leaving
  }

  /** A leave that may close the cluster early. */
  leaveInHaste(options: LeaveOptions): Promise<unknown> {
    this.#cutShort()
    return this.leave(() => this.cluster.leave(options))
  }

  close(): Promise<void> {
    this.#cutShort()
    this.#noteEnd('close', ['closed'])
    return this.cluster.close()
  }

  closePool(how: () => PromiseLike<void> = () => this.pool.close()): PromiseLike<void> {
    this.called.add('pool.close')
    return how()
  }

  #cutShort(): void {
    if (this.cluster.state !== 'closed') this.isGraceful = false
    this.called.add('close')
  }

  #noteEnd(call: 'leave' | 'close', states: readonly ClusterState[]): void {
    this.called.add(call)
    queueMicrotask(() => this.check(states.includes(this.cluster.state), `the state does not follow ${call}()`))
  }

  campaign(): void {
    const store = { load: () => this.inCallback('load'), save: () => this.inCallback('save') }
    this.lease = this.cluster.lease('job', { voters: [this.cluster.self.name], leaseMs: this.world.leaseMs, store })
    this.lease.on('holder', () => this.#inHandler('holder'))
    this.lease.on('gain', () => this.#inHandler('gain'))
    this.lease.on('gain', ({ signal }) => this.#job(signal))
  }

  /** It rejects as a job does that passes its signal on, which is no failure. */
  async #job(signal: AbortSignal): Promise<never> {
    this.termSignals.push(signal)
    const aborted = new Promise((resolve) => signal.addEventListener('abort', () => resolve(this.inCallback('abort'))))
    await this.holdsDrain(aborted.then(() => this.world.sleep(WIND_DOWN_MS)))
    throw new Error('the job was aborted', { cause: signal.reason })
  }

  #visit(name: string): Ending {
    const next = this.#next
    if (next?.name !== name) return 'returns'
    this.#next = undefined
    return next.act()
  }

  #inHandler(name: string, detail = ''): unknown {
    this.check(!this.hasEmittedClose || name === 'onHandlerError', `"${name}" comes after the event "close" ${detail}`)
    const ending = this.#visit(name)
    if (name === 'limited subscriber' && ending === 'hangs') this.hasStuckQueue = true
    return this.failures.end(name, ending)
  }

  checkList(): void {
    const peers = this.cluster.peers()
    const isEqual = peers.length === this.listed.size && peers.every((peer) => this.listed.get(peer.name) === peer)
    this.check(isEqual, 'the list differs from the events')
  }

  #followMembers(): void {
    for (const event of MEMBER_EVENTS) {
      this.cluster.on(event, (member) => {
        this.check(this.listed.has(member.name) === (event !== 'join'), `"${event}" comes out of order`)
        this.check(!this.called.has('leave') || this.mayBeDraining, `"${event}" comes after the drain`)
        if (event === 'leave') this.listed.delete(member.name)
        else this.listed.set(member.name, member)
        this.checkList()
        return this.#inHandler(event)
      })
    }
  }

  #listen(): void {
    const { cluster } = this
    cluster.on('message', (message) => message.how === 'ask' && (this.request = message))
    cluster.on('warning', ({ message }) => this.#inHandler('warning', `(${message})`))
    for (const event of ['message', 'error', 'close'] as const) cluster.on(event, () => this.#inHandler(event))
    // These also show that a handler's failure does not stop the next.
    cluster.on('message', ({ reply }) => reply('pong'))
    cluster.on('close', () => (this.hasEmittedClose = true))
    cluster.presence.on('change', () => this.#inHandler('change'))
  }

  /** A method's error goes to its caller, so `failures` must never see it. */
  #serve(): void {
    const checkIsOpen = () => this.check(!this.hasEmittedClose, 'a method runs after the event "close"')
    this.cluster.method('echo', { read: (raw) => this.inCallback('read of a method', raw) }).handle(() => {
      checkIsOpen()
      return ENDINGS[this.#visit('method')](() => new Error('the failure of a method'))
    })
    this.cluster.method('hang').handle((_, { signal }) => {
      checkIsOpen()
      signal.addEventListener('abort', () => this.inCallback('abort of a method'))
      return never()
    })
  }

  #subscribe(): void {
    const read = (raw) => {
      if (raw === 'unreadable') throw new Error('unreadable')
      return this.inCallback('read', raw)
    }
    const topic = this.cluster.topic('in', { read })
    topic.subscribe(() => this.#inHandler('subscriber'), { local: true })
    topic.on('gap', () => this.#inHandler('gap'))
    const limited = () => this.#inHandler('limited subscriber') ?? this.world.sleep(5)
    this.cluster.topic('limited').subscribe(limited, { concurrency: 1 })
    this.cluster.topic('failing').subscribe(() => this.failures.end('subscriber', 'rejects'))
  }

  #createPool(): ClusterPool<object> {
    return this.cluster.pool({
      timeoutMs: 230,
      endpoint: ({ name }) => this.inCallback('endpoint', name),
      weight: () => this.inCallback('weight', 1),
      check: () => this.inCallback('check'),
      open: (endpoint) => {
        const client = { endpoint }
        this.openClients.add(client)
        return this.inCallback('open', client)
      },
      close: (client) => {
        this.check(this.openClients.delete(client), 'a client of the pool is closed twice')
        this.inCallback('close client')
      },
    })
  }
}

/** Connects the namespaces of one Socket.IO server to those of the others. */
import { randomBytes } from 'node:crypto'
import { type Cluster, type Member, RollcallError } from '../../index.ts'
import { Bus, type Destination, isListed, type Outcome } from './bus.ts'
import { type Audience, type ClusterMessage, EMITTER_UID, MessageType, type Namespace } from './contract.ts'
import { Directory, type Sender } from './directory.ts'
import { keepOneChild, noteParent } from './parents.ts'
import { type Request, Requests, type Response } from './requests.ts'
import { decode, encode, tooDeep } from './values.ts'

/** Asks a server to repeat the announcements that the sender has not answered. It belongs to no namespace. */
const REPEAT = 0
const NOT_STARTED =
  "Socket.IO adapter: the cluster has not been started, so events and requests reach only this server's clients; call cluster.start() first"
const RESPONSE_TYPES: readonly number[] = [
  MessageType.FETCH_SOCKETS_RESPONSE,
  MessageType.SERVER_SIDE_EMIT_RESPONSE,
  MessageType.BROADCAST_CLIENT_COUNT,
  MessageType.BROADCAST_ACK,
]

export interface RouterOptions {
  readonly topic: string
  readonly onGap: (gap: { readonly from: Member }) => void
  readonly onError: (error: RollcallError) => void
}

export interface Endpoint {
  readonly nsp: Namespace
  readonly sids: ReadonlyMap<string, unknown>
  readonly rooms: ReadonlyMap<string, unknown>
  /** Whether a client is in that room, here or in a sibling. */
  hasRoom(room: string): boolean
  receive(message: ClusterMessage, member: string): void
}

interface Outgoing extends Omit<ClusterMessage, 'uid'> {
  readonly audience?: Audience | undefined
}

interface Route {
  /** The adapter that receives. It is the last of `open`, if there is any. */
  adapter: Endpoint
  /**
   * Socket.IO can drop a namespace that has clients, and create it again, so a name can have several adapters. Without
   * any, the route lasts until its requests have ended. Bound: the server's clients.
   */
  open: readonly Endpoint[]
  readonly requests: Requests
}

export class Router<M, D> {
  readonly #cluster: Cluster<M, D>
  readonly #options: RouterOptions
  readonly #bus: Bus<M, D>
  readonly #uid = randomBytes(8).toString('hex')
  /** Key: a namespace's name. Bound: the server's namespaces. */
  readonly #routes = new Map<string, Route>()
  readonly #directory = new Directory((nsp, member) => this.#routes.get(nsp)?.requests.onRemoved(member))
  readonly #outcome: Outcome = { reject: (cause) => this.#onNotSent(cause) }
  readonly #earlyOutcome: Outcome = { ...this.#outcome, resolve: () => void this.#watchStart() }
  #hasWarnedOfIdle = false
  #isWatchingStart = false
  /** How many routes have an open adapter. */
  #openRoutes = 0
  #disconnect: (() => void) | undefined

  constructor(cluster: Cluster<M, D>, options: RouterOptions) {
    this.#cluster = cluster
    this.#options = options
    this.#bus = Bus.of(cluster, options.topic)
  }

  /** Whether another open server on this Cluster uses the topic. */
  get isTopicTaken(): boolean {
    return this.#bus.hasServerBesides(this)
  }

  /** False if another Socket.IO server has a namespace of that name here. */
  accepts({ name, server }: Namespace): boolean {
    return this.#routes.get(name)?.open.every(({ nsp }) => nsp.server === server) ?? true
  }

  /** The other open adapters of namespaces with the same name. */
  siblingsOf(adapter: Endpoint): readonly Endpoint[] {
    return this.#routes.get(adapter.nsp.name)?.open.filter((other) => other !== adapter) ?? []
  }

  add(adapter: Endpoint): void {
    const route = this.#open(adapter)
    const { nsp } = adapter
    // The new namespace is not among its parent's children yet.
    if (route.open.some((earlier) => earlier.nsp !== nsp))
      nsp.server.sockets.prependOnceListener('new_namespace', () => keepOneChild([nsp]))
    // Socket.IO never closes a namespace that it has dropped while it was empty.
    this.#setOpen(route, [...route.open.filter(({ sids }) => sids.size > 0), adapter])
  }

  /** Serves an adapter again that has got a client after it was closed or replaced. */
  restore(adapter: Endpoint): void {
    if (this.#routes.get(adapter.nsp.name)?.open.includes(adapter) === true || !this.accepts(adapter.nsp)) return
    const route = this.#open(adapter)
    this.#setOpen(route, [adapter, ...route.open])
    keepOneChild(route.open.map(({ nsp }) => nsp))
  }

  /** Resolves once `leave()` would flush all that this server has emitted. */
  remove(adapter: Endpoint): Promise<void> {
    const route = this.#routes.get(adapter.nsp.name)
    if (route !== undefined) this.#setOpen(route, this.siblingsOf(adapter))
    noteParent(adapter.nsp)
    keepOneChild(route?.open.map(({ nsp }) => nsp) ?? [])
    this.#closeIfUnused(adapter.nsp.name)
    return this.#bus.flushed()
  }

  /** The number of other servers that a request would wait for. */
  peerCount(nsp: string): number {
    return this.#directory.servers(nsp).length
  }

  awaitsAnswers(nsp: string): boolean {
    return this.#directory.presumed(nsp).length + this.#directory.possible(nsp).length > 0
  }

  publish({ nsp }: Endpoint, type: number, data: object, audience?: Audience): void {
    this.#send({ type, nsp: nsp.name, data, audience }, 'events')
  }

  request(adapter: Endpoint, type: number, data: object, request: Request, to: Destination = 'events'): void {
    const nsp = adapter.nsp.name
    const { requests } = this.#open(adapter)
    const requestId = requests.add(request, this.#directory.servers(nsp), this.#directory.possible(nsp))
    // Servers that are not known yet get it too, though their responses are ignored.
    this.#send({ type, nsp, data: { ...data, requestId: requestId ?? '' } }, to)
    if (requestId !== undefined) return
    this.#closeIfUnused(nsp)
    request.onEnd(0)
  }

  /** Leaves out what cannot be encoded, so that one client's handshake or acknowledgement does not fail the whole request. */
  respond(member: string, response: ClusterMessage): void {
    let isTruncated = false
    this.#send(response, { member }, () => (isTruncated = true))
    if (isTruncated) this.report('part of a response was replaced with null', tooDeep())
  }

  report(problem: string, cause: unknown): void {
    const reason = cause instanceof Error ? `: ${cause.message}` : ''
    this.#options.onError(new RollcallError('ROLLCALL_MESSAGE', `Socket.IO adapter: ${problem}${reason}`, { cause }))
  }

  #setOpen(route: Route, open: readonly Endpoint[]): void {
    this.#openRoutes += Math.sign(open.length) - Math.sign(route.open.length)
    route.open = open
    route.adapter = open.at(-1) ?? route.adapter
    this.#bus.setServer(this, this.#openRoutes > 0)
  }

  #open(adapter: Endpoint): Route {
    const nsp = adapter.nsp.name
    let route = this.#routes.get(nsp)
    if (route !== undefined) return route
    // A client can still create a dynamic namespace after the cluster has ended.
    const hasEnded = this.#cluster.hasStoppedPublishing
    if (!hasEnded) this.#disconnect ??= this.#connect()
    route = { adapter, open: [], requests: new Requests(() => this.#closeIfUnused(nsp)) }
    this.#routes.set(nsp, route)
    for (const { name } of hasEnded ? [] : this.#cluster.peers()) this.#expect(nsp, name)
    this.#announce(nsp, 'heartbeats')
    return route
  }

  #closeIfUnused(nsp: string): void {
    const route = this.#routes.get(nsp)
    if (route?.open.length !== 0 || !route.requests.isIdle) return
    this.#send({ type: MessageType.ADAPTER_CLOSE, nsp }, 'heartbeats')
    this.#routes.delete(nsp)
    this.#directory.release(nsp)
    if (this.#routes.size > 0) return
    this.#disconnect?.()
    this.#disconnect = undefined
  }

  #send({ type, nsp, data, audience }: Outgoing, to: Destination, onTooDeep?: () => void): void {
    const { state } = this.#cluster
    if (this.#cluster.hasStoppedPublishing) return to === 'events' ? this.#onTooLate() : undefined
    const isAlone = state !== 'running' && this.#cluster.peers().length === 0
    if (state === 'idle' && to === 'events') this.#warnOfIdle()
    // No client misses these, and each server that joins gets the announcements.
    if (isAlone && (to !== 'events' || type === MessageType.FETCH_SOCKETS)) return
    if (state === 'idle') return this.#bus.markEarlyLoss()
    const uid = this.#routes.has(nsp) ? this.#uid : EMITTER_UID
    const message: ClusterMessage = data === undefined ? { type, nsp, uid } : { type, nsp, data, uid }
    const outcome = state === 'starting' && to === 'events' ? this.#earlyOutcome : this.#outcome
    try {
      this.#bus.publish(encode(message, onTooDeep), to, outcome, audience)
    } catch (cause) {
      this.#onNotSent(cause)
    }
  }

  #warnOfIdle(): void {
    if (!this.#hasWarnedOfIdle) process.emitWarning(new RollcallError('ROLLCALL_STATE', NOT_STARTED))
    this.#hasWarnedOfIdle = true
  }

  /** The list stays as it was when the member ended. Without another server in it, nobody misses the message. */
  #onTooLate(): void {
    if (this.#cluster.peers().every(({ name }) => this.#bus.runsServer(name) === false)) return
    const problem = `the cluster is ${this.#cluster.state}; await io.close() before cluster.leave()`
    this.#onNotSent(new RollcallError('ROLLCALL_STATE', problem))
  }

  #onNotSent(cause: unknown): void {
    // Only a slow server has missed it. That one gets a gap, and this member has warned.
    if (cause instanceof RollcallError && cause.code === 'ROLLCALL_OVERFLOW') return
    if (this.#cluster.state === 'starting') this.#bus.markEarlyLoss()
    this.report('a message was not sent to the other servers', cause)
  }

  /** Reports once if the start fails after events were published, which rejects none of them. */
  async #watchStart(): Promise<void> {
    if (this.#isWatchingStart) return
    this.#isWatchingStart = true
    if (await this.#cluster.startOutcome) return
    const problem = 'the start ended before the member had joined, so its events may not have reached the other servers'
    this.report(problem, await this.#cluster.closedUnobserved)
  }

  #connect(): () => void {
    const onJoin = ({ name }: Member): void => this.#onPeer(name)
    const onLeave = ({ name }: Member): void => this.#directory.remove(({ member }) => member === name)
    const unsubscribe = this.#bus.subscribe({
      hasAudience: ([nsp, room]) => this.#routes.get(nsp)?.adapter.hasRoom(room) === true,
      onServerChange: (name) => this.#onPeer(name),
      onMessage: (bytes, from) => this.#receive(bytes, from),
      onGap: (from, destination) => {
        this.#resynchronize(from)
        if (destination === 'events') this.#options.onGap({ from })
      },
      onClosed: () => this.#directory.remove(() => true),
    })
    this.#cluster.onInternal('join', onJoin).onInternal('leave', onLeave)
    return () => {
      unsubscribe()
      this.#cluster.off('join', onJoin).off('leave', onLeave)
    }
  }

  /** A peer has joined, or has opened or closed its server. */
  #onPeer(member: string): void {
    if (this.#cluster.member(member) === undefined) return
    const runsServer = this.#bus.runsServer(member)
    // An open namespace ends with its own message, which follows that server's last responses.
    if (runsServer === false)
      return this.#directory.remove((entry) => entry.member === member && entry.state !== 'open')
    for (const [nsp, { requests }] of this.#routes) {
      this.#expect(nsp, member)
      if (runsServer === undefined) continue
      requests.require(member)
      this.#announce(nsp, { member })
    }
  }

  /** Lets requests wait for a peer that may have the namespace. */
  #expect(nsp: string, member: string): void {
    const runsServer = this.#bus.runsServer(member)
    if (runsServer === undefined) this.#directory.consider(nsp, member)
    else if (runsServer) this.#directory.presume(nsp, member)
  }

  /** After a gap, announcements, answers and closing messages may be missing. One from this member concerns all peers. */
  #resynchronize(from: Member): void {
    if (!isListed(this.#cluster, from)) return
    const isSelf = from.name === this.#cluster.self.name
    const to = isSelf ? 'heartbeats' : { member: from.name }
    this.#directory.doubt((member) => isSelf || member === from.name)
    this.#announceAll(to)
    this.#send({ type: REPEAT, nsp: '' }, to)
  }

  #announceAll(to: Destination): void {
    for (const nsp of this.#routes.keys()) this.#announce(nsp, to)
  }

  /** Needs no retry: a server that misses this gets a gap. */
  #announce(nsp: string, to: Destination): void {
    this.#send({ type: MessageType.INITIAL_HEARTBEAT, nsp }, to)
  }

  #receive(bytes: Buffer, from: Member): void {
    let message: ClusterMessage | undefined
    try {
      message = decode(bytes) as ClusterMessage
      const sender: Sender = { member: from.name, uid: message.uid }
      if (isListed(this.#cluster, from)) this.#track(message, sender)
      this.#deliver(message, sender)
    } catch (cause) {
      // An exception from the service's own handler is not the adapter's to hide.
      if (message?.type === MessageType.SERVER_SIDE_EMIT) throw cause
      this.report(`a message from ${from.name} was not delivered`, cause)
    }
  }

  #track({ type, nsp, uid }: ClusterMessage, sender: Sender): void {
    if (type === MessageType.ADAPTER_CLOSE) this.#directory.close(nsp, sender.member)
    else if (uid !== EMITTER_UID && this.#routes.has(nsp)) this.#directory.confirm(nsp, sender)
  }

  #deliver(message: ClusterMessage, { member }: Sender): void {
    const { type, nsp } = message
    const route = this.#routes.get(nsp)
    if (type === REPEAT) {
      for (const name of this.#routes.keys())
        if (this.#directory.presumed(name).includes(member)) this.#announce(name, { member })
    } else if (type === MessageType.INITIAL_HEARTBEAT) {
      this.#send({ type: route === undefined ? MessageType.ADAPTER_CLOSE : MessageType.HEARTBEAT, nsp }, { member })
    } else if (RESPONSE_TYPES.includes(type)) {
      route?.requests.onResponse(type, message.data as Response, member)
    } else if (type !== MessageType.HEARTBEAT && type !== MessageType.ADAPTER_CLOSE) {
      route?.adapter.receive(message, member)
    }
  }
}

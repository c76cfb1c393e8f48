/** Connects the namespaces of one Socket.IO server to those of the others. */
import { randomBytes } from 'node:crypto'
import { type Cluster, type Member, RollcallError } from '../index.ts'
import { Bus, type Destination, isListed } from './bus.ts'
import { type ClusterMessage, EMITTER_UID, MessageType, type Namespace } from './contract.ts'
import { Directory, type Sender } from './directory.ts'
import { type Request, Requests, type Response } from './requests.ts'
import { decode, encode, tooDeep } from './values.ts'

/** The adapter of 0.3 sends no version. */
const VERSION = 2
/** Asks a server to repeat the announcements that the sender has not answered. It belongs to no namespace. */
const REPEAT = 0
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
  receive(message: ClusterMessage, member: string): void
}

interface Envelope extends ClusterMessage {
  readonly version?: number
}

type Outgoing = Omit<ClusterMessage, 'uid'>

interface Route {
  adapter: Endpoint
  /** The route of a closed adapter lasts until its requests have ended. */
  isClosed: boolean
  readonly requests: Requests
}

export class Router<M, D> {
  readonly #cluster: Cluster<M, D>
  readonly #options: RouterOptions
  readonly #bus: Bus<M, D>
  readonly #uid = randomBytes(8).toString('hex')
  /** Key: a namespace's name. Bound: the server's namespaces. */
  readonly #routes = new Map<string, Route>()
  readonly #directory = new Directory({
    onRemoved: (nsp, member) => this.#routes.get(nsp)?.requests.onRemoved(member),
    onHeartbeatDue: (nsp, member) => {
      if (this.#routes.has(nsp)) void this.#send({ type: MessageType.HEARTBEAT, nsp }, { member })
    },
  })
  #disconnect: (() => void) | undefined

  constructor(cluster: Cluster<M, D>, options: RouterOptions) {
    this.#cluster = cluster
    this.#options = options
    this.#bus = Bus.of(cluster, options.topic)
  }

  has(nsp: string): boolean {
    return this.#routes.get(nsp)?.isClosed === false
  }

  add(adapter: Endpoint): void {
    if (this.#routes.size === 0) this.#directory.remove(() => true)
    const route = this.#open(adapter)
    route.adapter = adapter
    route.isClosed = false
  }

  /** Resolves once `leave()` would flush all that this server has emitted. */
  remove(adapter: Endpoint): Promise<void> {
    const route = this.#routes.get(adapter.nsp.name)
    if (route?.adapter === adapter) route.isClosed = true
    this.#closeIfUnused(adapter.nsp.name)
    return this.#bus.flushed()
  }

  /** The number of other servers that a request would wait for. */
  peerCount(nsp: string): number {
    return this.#directory.servers(nsp).length
  }

  awaitsAnswers(nsp: string): boolean {
    return this.#directory.presumed(nsp).length > 0
  }

  publish({ nsp }: Endpoint, type: number, data: object): void {
    void this.#send({ type, nsp: nsp.name, data }, 'events')
  }

  request(adapter: Endpoint, type: number, data: object, request: Request): void {
    const { requests } = this.#open(adapter)
    const servers = this.#directory.servers(adapter.nsp.name)
    const requestId = servers.length > 0 ? requests.add(request, servers) : ''
    // Servers that are not known yet get it too, though their responses are ignored.
    this.publish(adapter, type, { ...data, requestId })
    if (servers.length > 0) return
    this.#closeIfUnused(adapter.nsp.name)
    request.onEnd(0)
  }

  /** Leaves out what cannot be encoded, so that one client's handshake or acknowledgement does not fail the whole request. */
  respond(member: string, response: ClusterMessage): void {
    let isTruncated = false
    void this.#send(response, { member }, () => (isTruncated = true))
    if (isTruncated) this.report('part of a response was replaced with null', tooDeep())
  }

  report(problem: string, cause: unknown): void {
    const reason = cause instanceof Error ? `: ${cause.message}` : ''
    this.#options.onError(new RollcallError('ROLLCALL_MESSAGE', `Socket.IO adapter: ${problem}${reason}`, { cause }))
  }

  #open(adapter: Endpoint): Route {
    const nsp = adapter.nsp.name
    let route = this.#routes.get(nsp)
    if (route !== undefined) return route
    // A client can still create a dynamic namespace after the cluster has ended.
    if (this.#cluster.state === 'leaving' || this.#cluster.state === 'closed') this.#directory.remove(() => true)
    else this.#disconnect ??= this.#connect()
    route = { adapter, isClosed: true, requests: new Requests(() => this.#closeIfUnused(nsp)) }
    this.#routes.set(nsp, route)
    this.#directory.presume(nsp)
    this.#announce(nsp, 'heartbeats')
    return route
  }

  #closeIfUnused(nsp: string): void {
    const route = this.#routes.get(nsp)
    if (route?.isClosed !== true || !route.requests.isIdle) return
    void this.#send({ type: MessageType.ADAPTER_CLOSE, nsp }, 'heartbeats')
    this.#routes.delete(nsp)
    this.#directory.release(nsp)
    if (this.#routes.size > 0) return
    this.#disconnect?.()
    this.#disconnect = undefined
    this.#directory.stop()
  }

  async #send(message: Outgoing, to: Destination, onTooDeep?: () => void): Promise<void> {
    const { state } = this.#cluster
    if (state !== 'running' && !(state === 'starting' && this.#cluster.peers().length > 0)) return
    const uid = this.#routes.has(message.nsp) ? this.#uid : EMITTER_UID
    try {
      await this.#bus.publish(encode({ ...message, uid, version: VERSION } satisfies Envelope, onTooDeep), to)
    } catch (cause) {
      this.report('a message was not sent to the other servers', cause)
    }
  }

  #connect(): () => void {
    const onJoin = ({ name }: Member): void => this.#announceAll({ member: name })
    const onLeave = ({ name }: Member): void => this.#directory.remove(({ member }) => member === name)
    const onClose = (): void => this.#directory.remove(() => true)
    const unsubscribe = this.#bus.subscribe({
      onMessage: (bytes, from) => this.#receive(bytes, from),
      onGap: (from, destination) => {
        this.#resynchronize(from)
        if (destination === 'events') this.#options.onGap({ from })
      },
    })
    this.#cluster.on('join', onJoin).on('leave', onLeave).on('close', onClose)
    this.#directory.remove(({ member }) => this.#cluster.member(member) === undefined)
    return () => {
      unsubscribe()
      this.#cluster.off('join', onJoin).off('leave', onLeave).off('close', onClose)
    }
  }

  /** After a gap, announcements, answers and closing messages may be missing. One from this member concerns all peers. */
  #resynchronize(from: Member): void {
    if (!isListed(this.#cluster, from)) return
    const isSelf = from.name === this.#cluster.self.name
    const to = isSelf ? 'heartbeats' : { member: from.name }
    this.#directory.doubt((member) => isSelf || member === from.name)
    this.#announceAll(to)
    void this.#send({ type: REPEAT, nsp: '' }, to)
  }

  #announceAll(to: Destination): void {
    for (const nsp of this.#routes.keys()) this.#announce(nsp, to)
  }

  /** Needs no retry: a server that misses this gets a gap. */
  #announce(nsp: string, to: Destination): void {
    void this.#send({ type: MessageType.INITIAL_HEARTBEAT, nsp }, to)
  }

  #receive(bytes: Buffer, from: Member): void {
    let message: Envelope | undefined
    try {
      message = decode(bytes) as Envelope
      const sender: Sender = { member: from.name, uid: message.uid, isLegacy: message.version === undefined }
      if (isListed(this.#cluster, from)) this.#track(message, sender)
      this.#deliver(message, sender)
    } catch (cause) {
      // An exception from the service's own handler is not the adapter's to hide.
      if (message?.type === MessageType.SERVER_SIDE_EMIT) throw cause
      this.report(`a message from ${from.name} was not delivered`, cause)
    }
  }

  /** A legacy server's namespaces are noted even if this one lacks them, because it cannot be asked later. */
  #track({ type, nsp, uid }: ClusterMessage, sender: Sender): void {
    if (type === MessageType.ADAPTER_CLOSE) this.#directory.close(nsp, sender)
    else if (uid !== EMITTER_UID && (sender.isLegacy || this.#routes.has(nsp))) this.#directory.confirm(nsp, sender)
  }

  #deliver(message: ClusterMessage, { member, isLegacy }: Sender): void {
    const { type, nsp } = message
    const route = this.#routes.get(nsp)
    if (type === REPEAT) {
      for (const name of this.#routes.keys())
        if (this.#directory.presumed(name).includes(member)) this.#announce(name, { member })
    } else if (type === MessageType.INITIAL_HEARTBEAT) {
      if (route !== undefined) void this.#send({ type: MessageType.HEARTBEAT, nsp }, { member })
      else if (!isLegacy) void this.#send({ type: MessageType.ADAPTER_CLOSE, nsp }, { member })
    } else if (RESPONSE_TYPES.includes(type)) {
      route?.requests.onResponse(type, message.data as Response, member)
    } else if (type !== MessageType.HEARTBEAT && type !== MessageType.ADAPTER_CLOSE) {
      route?.adapter.receive(message, member)
    }
  }
}

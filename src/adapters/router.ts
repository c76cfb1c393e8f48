/** Connects the namespaces of one Socket.IO server to those of the others, and tracks which members serve each. */
import { type Cluster, type Member, RollcallError } from '../index.ts'
import { Bus, type Destination } from './bus.ts'
import { type ClusterAdapterWithHeartbeat as Adapter, type ClusterMessage, MessageType } from './contract.ts'
import { decode, encode } from './values.ts'

const HEARTBEAT_TYPES: readonly number[] = [
  MessageType.INITIAL_HEARTBEAT,
  MessageType.HEARTBEAT,
  MessageType.ADAPTER_CLOSE,
]

export interface RouterOptions {
  readonly topic: string
  readonly onGap: (gap: { readonly from: Member }) => void
  readonly onError: (error: RollcallError) => void
}

interface Route {
  readonly adapter: Adapter
  /** Key: a member's name. Value: the `uid` of its adapter for this namespace. Bound: the members. */
  readonly servers: Map<string, string>
}

export class Router<M, D> {
  readonly #cluster: Cluster<M, D>
  readonly #options: RouterOptions
  readonly #bus: Bus<M, D>
  /** Key: a namespace's name. Bound: the server's namespaces. */
  readonly #routes = new Map<string, Route>()
  #disconnect: (() => void) | undefined

  constructor(cluster: Cluster<M, D>, options: RouterOptions) {
    this.#cluster = cluster
    this.#options = options
    this.#bus = new Bus(cluster, options.topic)
  }

  has(namespace: string): boolean {
    return this.#routes.has(namespace)
  }

  add(adapter: Adapter): void {
    // A client can still create a dynamic namespace after the cluster has ended.
    if (this.#cluster.state !== 'leaving' && this.#cluster.state !== 'closed') this.#disconnect ??= this.#connect()
    this.#routes.set(adapter.nsp.name, { adapter, servers: new Map() })
    this.#announce(adapter)
  }

  remove(adapter: Adapter): void {
    if (this.#routes.get(adapter.nsp.name)?.adapter === adapter) this.#routes.delete(adapter.nsp.name)
    if (this.#routes.size > 0) return
    this.#disconnect?.()
    this.#disconnect = undefined
  }

  publish(message: ClusterMessage, to?: string): void {
    const everyone = HEARTBEAT_TYPES.includes(message.type) ? 'heartbeats' : 'events'
    void this.#send(message, to === undefined ? everyone : { member: to }, () => {
      throw tooDeep()
    })
  }

  /** Leaves out what cannot be encoded, so that one client's handshake or acknowledgement does not fail the whole request. */
  respond(requester: string, response: ClusterMessage): void {
    const [to] = [...(this.#routes.get(response.nsp)?.servers ?? [])].find(([, uid]) => uid === requester) ?? []
    if (to === undefined) return
    let isTruncated = false
    void this.#send(response, { member: to }, () => (isTruncated = true))
    if (isTruncated) this.report('part of a response was replaced with null', tooDeep())
  }

  report(problem: string, cause: unknown): void {
    const reason = cause instanceof Error ? `: ${cause.message}` : ''
    this.#options.onError(new RollcallError('ROLLCALL_MESSAGE', `Socket.IO adapter: ${problem}${reason}`, { cause }))
  }

  async #send(message: ClusterMessage, to: Destination, onTooDeep: () => void): Promise<void> {
    const { state } = this.#cluster
    if (state !== 'running' && !(state === 'starting' && this.#cluster.peers().length > 0)) return
    try {
      await this.#bus.publish(encode(message, onTooDeep), to)
    } catch (cause) {
      this.report('a message was not sent to the other servers', cause)
    }
  }

  #connect(): () => void {
    const onJoin = ({ name }: Member): void => this.#routes.forEach(({ adapter }) => this.#announce(adapter, name))
    const onLeave = ({ name }: Member): void => this.#routes.forEach((route) => forget(route, name))
    const onClose = (): void => this.#routes.forEach((route) => route.servers.forEach((_, name) => forget(route, name)))
    const unsubscribe = this.#bus.subscribe({
      onMessage: (bytes, from) => this.#receive(bytes, from),
      onGap: (from, destination) => {
        onJoin(from)
        if (destination === 'events') this.#options.onGap({ from })
      },
    })
    this.#cluster.on('join', onJoin).on('leave', onLeave).on('close', onClose)
    return () => {
      unsubscribe()
      this.#cluster.off('join', onJoin).off('leave', onLeave).off('close', onClose)
    }
  }

  /** Needs no retry: a server that misses this gets a gap, and then announces itself. */
  #announce({ uid, nsp }: Adapter, to?: string): void {
    this.publish({ type: MessageType.INITIAL_HEARTBEAT, uid, nsp: nsp.name }, to)
  }

  #receive(bytes: Buffer, from: Member): void {
    let message: ClusterMessage | undefined
    try {
      message = decode(bytes) as ClusterMessage
      const route = this.#routes.get(message.nsp)
      if (route !== undefined) this.#deliver(route, message, from)
    } catch (cause) {
      // An exception from the service's own handler is not the adapter's to hide.
      if (message?.type === MessageType.SERVER_SIDE_EMIT) throw cause
      this.report(`a message from ${from.name} was not delivered`, cause)
    }
  }

  #deliver(route: Route, message: ClusterMessage, from: Member): void {
    const { adapter, servers } = route
    if (servers.get(from.name) !== message.uid) forget(route, from.name)
    servers.set(from.name, message.uid)
    if (message.type === MessageType.INITIAL_HEARTBEAT) {
      // The base class would answer to all servers, which makes each join cost a cubic number of messages.
      adapter.onMessage({ ...message, type: MessageType.HEARTBEAT })
      this.publish({ type: MessageType.HEARTBEAT, uid: adapter.uid, nsp: message.nsp }, from.name)
    } else {
      adapter.onMessage(message)
    }
    // A member's last messages may be delivered after its `leave` event.
    const isGone = this.#cluster.member(from.name)?.instance !== from.instance
    if (isGone || message.type === MessageType.ADAPTER_CLOSE) forget(route, from.name)
  }
}

/** Completes the requests that wait for this member, as if its adapter had closed. */
function forget({ adapter, servers }: Route, member: string): void {
  const uid = servers.get(member)
  if (uid === undefined) return
  servers.delete(member)
  adapter.onMessage({ type: MessageType.ADAPTER_CLOSE, uid, nsp: adapter.nsp.name })
}

function tooDeep(): RangeError {
  return new RangeError('a value is circular or nested too deeply; pass plain data')
}

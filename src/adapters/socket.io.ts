/** `rollcall/socket.io`: a Socket.IO adapter that needs no broker. It uses only rollcall's public API. */
import { type Cluster, type Member, RollcallError } from '../index.ts'
import {
  type BroadcastOptions,
  type ClusterAdapterWithHeartbeat,
  type ClusterMessage,
  MessageType,
  type Namespace,
} from './contract.ts'
import { Router, type RouterOptions } from './router.ts'

/** Options of {@link createAdapter}. */
export interface AdapterOptions {
  /** The topic that the servers share. Give each Socket.IO application in a cluster its own. Default: `'socket.io'`. */
  readonly topic?: string | undefined
  /** Called when this server's clients may have missed events from that member. Default: a process warning. */
  readonly onGap?: ((gap: { readonly from: Member }) => void) | undefined
  /** Called when a message cannot be encoded, sent or delivered. Default: a process warning. */
  readonly onError?: ((error: RollcallError) => void) | undefined
}

/** rollcall detects failed servers. This timeout only removes an adapter whose closing message was lost in a gap. */
const HEARTBEAT_TIMEOUT_MS = 60_000
const WARNING_INTERVAL_MS = 60_000

/**
 * Creates the adapter for one Socket.IO server, before or after `cluster.start()`. `Base` must be
 * `ClusterAdapterWithHeartbeat` from `socket.io-adapter`. Throws `ROLLCALL_OPTIONS` for wrong arguments.
 *
 * ```ts
 * const io = new Server({ adapter: createAdapter(cluster, ClusterAdapterWithHeartbeat) })
 * ```
 */
export function createAdapter<M, D, Adapter extends { onResponse(response: never): void }>(
  cluster: Cluster<M, D>,
  Base: { readonly prototype: Adapter },
  options: AdapterOptions = {},
): (namespace: unknown) => Adapter {
  check(typeof cluster?.topic === 'function', 'the first argument must be a Cluster')
  // The plain ClusterAdapter only counts responses, so it cannot complete a request when a server fails.
  const tracksServers = 'scheduleHeartbeat' in Object(Base?.prototype)
  check(tracksServers, 'the second argument must be the class ClusterAdapterWithHeartbeat from socket.io-adapter')
  const resolved = resolveOptions(options)
  cluster.topic(resolved.topic) // Throws for an invalid name.
  const router = new Router(cluster, resolved)
  const RollcallAdapter = extend(Base as unknown as typeof ClusterAdapterWithHeartbeat, router)

  // Socket.IO calls this with `new`, which rules out an arrow function.
  return function (namespace: unknown): Adapter {
    const nsp = namespace as Namespace
    check(!nsp.server._opts?.connectionStateRecovery, 'connectionStateRecovery needs stored events; turn it off')
    check(!router.has(nsp.name), 'this adapter is in use; create one for each Socket.IO server, with its own topic')
    const adapter = new RollcallAdapter(nsp, { heartbeatTimeout: HEARTBEAT_TIMEOUT_MS })
    router.add(adapter)
    adapter.publish({ type: MessageType.HEARTBEAT }) // Starts the heartbeat timer.
    return adapter as unknown as Adapter
  }
}

function extend<M, D>(
  Base: typeof ClusterAdapterWithHeartbeat,
  router: Router<M, D>,
): typeof ClusterAdapterWithHeartbeat {
  const onEmitFailure = (cause: unknown): void => router.report("an event was not sent to this server's clients", cause)

  return class RollcallAdapter extends Base {
    /** Socket.IO calls this only since 4.8.2, so the adapter starts when it is created. */
    override init(): void {}

    override close(): void {
      super.close()
      router.remove(this)
    }

    /** Resolves with the offset for connection state recovery, which there is none of. */
    async doPublish(message: ClusterMessage): Promise<string> {
      router.publish(message)
      return ''
    }

    async doPublishResponse(requester: string, response: ClusterMessage): Promise<void> {
      router.respond(requester, response)
    }

    override broadcast(packet: unknown, options: BroadcastOptions): Promise<void> {
      // Socket.IO drops this promise, so a rejection would end the process.
      return super.broadcast(packet, this.#forward(MessageType.BROADCAST, options, { packet })).catch(onEmitFailure)
    }

    override broadcastWithAck(...args: unknown[]): void {
      try {
        super.broadcastWithAck(...args)
      } catch (cause) {
        onEmitFailure(cause)
      }
    }

    override addSockets(options: BroadcastOptions, rooms: readonly string[]): Promise<void> {
      return super.addSockets(this.#forward(MessageType.SOCKETS_JOIN, options, { rooms }), rooms)
    }

    override delSockets(options: BroadcastOptions, rooms: readonly string[]): Promise<void> {
      return super.delSockets(this.#forward(MessageType.SOCKETS_LEAVE, options, { rooms }), rooms)
    }

    override disconnectSockets(options: BroadcastOptions, close: boolean): Promise<void> {
      return super.disconnectSockets(this.#forward(MessageType.DISCONNECT_SOCKETS, options, { close }), close)
    }

    /**
     * Publishes an operation and returns the options for its local half. Left to itself, the base class runs that half
     * after an `await`, where it is overtaken by `socket.emit()` and sees later changes to the arguments.
     */
    #forward(type: number, options: BroadcastOptions, data: object): BroadcastOptions {
      const { rooms, except = [], flags } = options
      if (!flags?.local)
        this.publish({ type, data: { ...data, opts: { rooms: [...rooms], except: [...except], flags } } })
      return { ...options, flags: { ...flags, local: true } }
    }
  }
}

function resolveOptions(options: AdapterOptions): RouterOptions {
  check(typeof options === 'object' && options !== null, 'the options must be an object')
  const {
    topic = 'socket.io',
    onGap = warnOf(gapWarning),
    onError = warnOf((error: Error) => error),
    ...unknown
  } = options
  check(
    Object.keys(unknown).length === 0,
    `the options are topic, onGap and onError; got ${Object.keys(unknown).join(', ')}`,
  )
  check(typeof onGap === 'function' && typeof onError === 'function', 'onGap and onError must be functions')
  return { topic, onGap, onError }
}

function gapWarning({ from }: { readonly from: Member }): Error {
  const problem = `clients may have missed events from ${from.name}; pass onGap to resynchronize them`
  return new RollcallError('ROLLCALL_MESSAGE', `Socket.IO adapter: ${problem}`)
}

/** Rate-limited, so that clients cannot flood the log. */
function warnOf<Event>(describe: (event: Event) => Error): (event: Event) => void {
  let quietUntil = 0
  return (event) => {
    if (performance.now() < quietUntil) return
    quietUntil = performance.now() + WARNING_INTERVAL_MS
    process.emitWarning(describe(event))
  }
}

function check(condition: boolean, problem: string): void {
  if (!condition) throw new RollcallError('ROLLCALL_OPTIONS', `createAdapter: ${problem}`)
}

/** `rollcall/socket.io`: a Socket.IO adapter that needs no broker. */
import { type Cluster, type Member, RollcallError } from '../../index.ts'
import { extend } from './adapter.ts'
import { Bus } from './bus.ts'
import type { ClusterAdapterWithHeartbeat, Namespace } from './contract.ts'
import { type ClusterSocketIoEmitter, emitterOn, type SocketIoEmitter } from './emitter.ts'
import { Router, type RouterOptions } from './router.ts'

export type { ClusterSocketIoEmitter, SocketIoEmitter }

/** Options of {@link createAdapter}. */
export interface AdapterOptions {
  /** The topic that the servers share. Give each Socket.IO application in a cluster its own. Default: `'socket.io'`. */
  readonly topic?: string | undefined
  /** Called when this server's clients may have missed events from that member, or from any if it is this one. Default: a process warning. */
  readonly onGap?:
    | ((gap: {
        /** The member whose events may have been missed. */
        readonly from: Member
      }) => void)
    | undefined
  /** Called when a message cannot be encoded, sent or delivered. Default: a process warning. */
  readonly onError?: ((error: RollcallError) => void) | undefined
}

/** Options of {@link createEmitter}. */
export interface EmitterOptions {
  /** The `topic` of the servers' adapters. Default: `'socket.io'`. */
  readonly topic?: string | undefined
}

const DEFAULT_TOPIC = 'socket.io'
const WARNING_INTERVAL_MS = 60_000

/**
 * Creates the adapter for one Socket.IO server, before or after `cluster.start()`. `Base` must be
 * `ClusterAdapterWithHeartbeat` from `socket.io-adapter`. Throws `ROLLCALL_OPTIONS` for wrong arguments. So does the
 * server's constructor, if another open server has the same `Cluster` and topic.
 *
 * ```ts
 * const io = new Server({ adapter: createAdapter(cluster, ClusterAdapterWithHeartbeat) })
 * ```
 */
export function createAdapter<
  M,
  D,
  Adapter extends {
    /** Socket.IO's handler for the responses of other servers. */
    onResponse(response: never): void
  },
>(
  cluster: Cluster<M, D>,
  Base: {
    /** Gives the type of the class's instances. */
    readonly prototype: Adapter
  },
  options: AdapterOptions = {},
): (namespace: unknown) => Adapter {
  check(typeof cluster?.topic === 'function', 'the first argument must be a Cluster')
  const isSupported = 'scheduleHeartbeat' in Object(Base?.prototype)
  check(
    isSupported,
    'the second argument must be the class ClusterAdapterWithHeartbeat from socket.io-adapter 2.5.4 or later',
  )
  const router = new Router(cluster, resolveOptions(cluster, options))
  const RollcallAdapter = extend(Base as unknown as typeof ClusterAdapterWithHeartbeat, router)

  // Socket.IO calls this with `new`, which rules out an arrow function.
  return function (namespace: unknown): Adapter {
    const nsp = namespace as Namespace
    // Socket.IO does not tell its version. This property is new in 4.6, the first to fit socket.io-adapter 2.5.
    check(nsp.server._opts !== undefined, 'this Socket.IO is too old for socket.io-adapter 2.5; use 4.7 or later')
    check(!nsp.server._opts?.connectionStateRecovery, 'connectionStateRecovery needs stored events; turn it off')
    check(router.accepts(nsp), 'this adapter is in use; create one for each Socket.IO server, with its own topic')
    // A member does not receive what it publishes, and a request takes one response from it. Every server begins with `/`.
    const remedy = 'close it first, or give each its own topic, or its own Cluster if they must share events'
    check(nsp.name !== '/' || !router.isTopicTaken, `another server on this Cluster has the same topic; ${remedy}`)
    return new RollcallAdapter(nsp, {}) as unknown as Adapter
  }
}

/**
 * Lets a member without a Socket.IO server emit to the servers' clients. It needs no Socket.IO package, receives nothing
 * and does not count as a server. Throws `ROLLCALL_OPTIONS` for wrong arguments.
 *
 * ```ts
 * await createEmitter(cluster).to('user:7').emit('report', { id: 42 })
 * await cluster.leave()
 * ```
 */
export function createEmitter<M, D>(cluster: Cluster<M, D>, options: EmitterOptions = {}): ClusterSocketIoEmitter {
  check(typeof cluster?.topic === 'function', 'the first argument must be a Cluster', 'createEmitter')
  check(typeof options === 'object' && options !== null, 'the options must be an object', 'createEmitter')
  const { topic = DEFAULT_TOPIC, ...unknown } = options
  const names = Object.keys(unknown)
  check(names.length === 0, `the only option is topic; got ${names.join(', ')}`, 'createEmitter')
  return emitterOn(Bus.of(cluster, topic))
}

function resolveOptions<M, D>(cluster: Cluster<M, D>, options: AdapterOptions): RouterOptions {
  check(typeof options === 'object' && options !== null, 'the options must be an object')
  const {
    topic = DEFAULT_TOPIC,
    onGap = warnOf(({ from }: { readonly from: Member }) => gapWarning(from, cluster.self)),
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

function gapWarning(from: Member, self: Member): Error {
  const source =
    from.name === self.name
      ? 'any server, because this one was stalled, suspended or removed, or its clock jumped'
      : from.name
  const problem = `clients may have missed events from ${source}; pass onGap to resynchronize them`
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

function check(condition: boolean, problem: string, caller = 'createAdapter'): void {
  if (!condition) throw new RollcallError('ROLLCALL_OPTIONS', `${caller}: ${problem}`)
}

/**
 * Everything that a `Cluster` needs from the outside world. Production hands in real sockets and clocks (`src/net`), the
 * simulator virtual ones. The same cluster code runs on both, and it cannot touch anything that is not in this file.
 */
import type { TaskObserver } from './task-activity.ts'
import type { ActivityListener } from '../protocol/activity.ts'
import type { FormerMember } from '../protocol/members/former.ts'
import type { StateWatch } from '../protocol/members/table.ts'
import type { MemoryLimits } from '../protocol/tools/memory.ts'
import type { Randomness } from '../protocol/tools/random.ts'
import type { Address, Claim, Message } from '../protocol/types.ts'

/** What an outside checker is told, and nobody else. */
export interface ClusterWatch extends StateWatch {
  /** A datagram was dropped and counted in `stats()` under that reason. */
  dropped(reason: string): void
}

/** What a transport reports besides datagrams. None of it ends the transport. */
export type TransportTrouble =
  /** A send failed locally (no route, no buffer, too large for the interface). */
  | { readonly type: 'send-failed'; readonly to: Address; readonly cause: unknown }
  /** The socket reported an error that belongs to none of our sends. */
  | { readonly type: 'receive-failed'; readonly cause: unknown }

export interface TransportHandlers {
  datagram(from: Address, bytes: Uint8Array): void
  trouble(trouble: TransportTrouble): void
}

/** How many connected sockets one transport has open at a time. A member to which none is free is probed all the same. */
export const CONNECTED_SENDS_LIMIT = 16

/** How long each waits for a refusal: a round trip between continents, or less if another needs its place. */
export const CONNECTED_SEND_MS = { most: 500, least: 150 } as const

/** Datagrams that need a fresh port share one for this long. */
export const FRESH_PORT_MS = 500

/** A bound datagram socket. */
export interface Transport {
  /**
   * Where it is bound. The port is the real one, even if 0 was asked for. `ipv6Only` is set if the host is `::` and the system is
   * known to keep IPv4 from such sockets. `ipv6Host` is set if a second socket has the same port at that address.
   */
  readonly bound: Address & { readonly ipv6Only?: true; readonly ipv6Host?: string }
  /** What the system has granted for unread datagrams, its own overhead included. Undefined if it does not say. */
  readonly receiveBufferBytes?: number | undefined
  /**
   * Never throws, never blocks: a failed send is reported as trouble. Does nothing after `close`. `message` is the one in the
   * datagram, which may be sealed. With `encodeCopy`, a reply is due, and if the address is silent a copy may leave from another
   * port. The copy is encrypted separately, or a receiver that has had the original would drop it as a replay.
   */
  send(to: Address, bytes: Uint8Array, message?: Message, encodeCopy?: () => Uint8Array): void
  /** Memory, with any contents, for datagrams that are passed to `send` before the next call and then forgotten. */
  allocate?(length: number): Uint8Array
  /**
   * Sends from another port than the bound one, so that a stateful firewall sees a new flow. That port receives replies for at
   * least `waitMs`. A failure is not reported: the host may allow only the bound port.
   */
  sendFresh(to: Address, bytes: Uint8Array, waitMs: number): void
  /**
   * Whether a send would have to wait now. If so, `then` is called once when sends go out again, however often this was called
   * with it. Absent where sends never wait, as with UDP.
   */
  waits?(then: () => void): boolean
  /**
   * Sends from a socket of its own that is connected to that address: only a connected socket is told that nothing listens there.
   * If so, `refused` is called, at most once and soon. An answer arrives like any other datagram. If {@link CONNECTED_SENDS_LIMIT}
   * have just been opened, or the system reports nothing, nothing happens.
   */
  sendConnected(to: Address, bytes: Uint8Array, refused: () => void): void
  /**
   * Calls back once, after a turn of the event loop that read the socket empty. Only then has everything been read that could
   * speak for a member, so only then are verdicts judged. Each call gets its own callback: asking again replaces nothing.
   */
  whenDrained(then: () => void): void
  /** Resolves when the port is free again. */
  close(): Promise<void>
}

export interface BindOptions {
  readonly host: string
  readonly port: number
  /** True: the socket does not keep the process alive. */
  readonly unref: boolean
}

export interface MulticastOptions {
  readonly group: Address
  /** `machine` uses the loopback interface alone. */
  readonly scope: 'machine' | 'lan'
  /** The member's bound address; unless it is a wildcard, only its interface is used. */
  readonly host: string
}

export interface MulticastHandlers {
  datagram(from: Address, bytes: Uint8Array): void
  failed(cause: unknown): void
}

/** Membership of a multicast group. It never throws, and never keeps the process alive. */
export interface Multicast {
  /** Follows the machine's interfaces and retries what failed. True if it has gained one. */
  refresh(): boolean
  /** Sends on every interface the datagram for that source address. */
  send(datagramFrom: (source: string) => Uint8Array): void
  close(): void
}

/** A small text file. Both calls reject with the system's error. */
export interface StoredFile {
  /** For messages. */
  readonly path: string
  /** For messages: where symbolic links led the last write, if not to `path`. */
  readonly linkTarget?: string | undefined
  /** Undefined if there is no such file. Reads at most `limitBytes`. */
  read(limitBytes: number): Promise<string | undefined>
  /** Atomic: after a crash at any point, the file has either its old or its new contents. */
  replace(text: string): Promise<void>
}

/** What the earlier lookups of one SRV name have found of its targets. */
export interface KnownTargets {
  /** Takes all present records. Returns the hosts of the targets that need no lookup now. */
  recall(records: readonly { readonly name: string; readonly port: number }[]): ReadonlyMap<string, readonly string[]>
  remember(target: string, hosts: readonly string[]): void
}

export interface Timer {
  /** Safe to call twice, and after the timer has fired. */
  cancel(): void
}

/** Signals by which a process is asked to end, and that it can hear. */
export const LEAVE_SIGNALS = ['SIGTERM', 'SIGINT', 'SIGHUP', 'SIGQUIT', 'SIGBREAK'] as const

/** A signal that the option `leaveOn` accepts. */
export type LeaveSignal = (typeof LEAVE_SIGNALS)[number]

/**
 * `ends`: the process ends when the result has settled. Called again, without `signal`, if other listeners decide so.
 * The result `true` says that the service has handled the signal, so the process exits normally.
 */
export type SignalListener = (ends: boolean, signal?: LeaveSignal) => Promise<unknown>

export interface SignalOptions {
  /** It is called before the listeners without this option. */
  readonly isFirst?: boolean
}

/** A server at that address is about to stop listening. The result is called once its last connection has ended. */
export type ServerCloseListener = (address: string) => () => void

/** The TCP servers of a process. */
export interface ProcessServers {
  /** Until the result is called, a closed server finishes its replies, and is reported. A process has one such listener. */
  onServerClose(listener: ServerCloseListener): () => void
}

/** Whom a simulated member knows from the beginning. */
export interface Acquaintances {
  readonly claims: readonly Claim[]
  readonly former: readonly FormerMember[]
}

/** The async context of `start()`. A member's timers and sockets are shared, so they must not pass on that of the call that made them. */
export interface StartContext {
  /** Takes the caller's context. From then on, timers call back in it. */
  capture(): void
  /** Runs the action at once: in the captured context, or before there is one in the caller's. */
  run(action: () => void): void
}

/** For whatever may call the user's code, other than a timer. It is too slow to be called for each message of a batch. */
export function inStartContext({ context }: Pick<Surroundings, 'context'>, action: () => void): void {
  if (context === undefined) action()
  else context.run(action)
}

/** Lets the simulator hand the direct messages of peers to a slow service late. */
export interface MessageGate {
  pass(from: string, deliver: () => void): void
  /** Delivers all that waits, and holds nothing back from now on. */
  open(): void
}

/** The memory in use, and the limit at which the process would end. */
export interface HeapUse {
  readonly usedBytes: number
  readonly limitBytes: number
  /** The heap and all Buffers, whichever limit is reported. */
  readonly totalBytes: number
}

/** What a major garbage collection has left, against the fuller of the two limits. */
export interface CollectedHeap {
  readonly usedBytes: number
  readonly limitBytes: number
  /** With less than this free, V8 makes major collections in place of minor ones, and the process crawls. */
  readonly headroomBytes: number
}

export interface Collections {
  /** Only where `current()` lags, as under Bun. If the container is nearly full, it collects the garbage and updates the reading. */
  readonly refresh?: (() => void) | undefined
  /** What is in use now, with garbage, against the fuller of the two limits. */
  current(): Pick<HeapUse, 'usedBytes' | 'limitBytes'>
  /** The latest one since the previous call. It may skip those of a heap that was under half full at that call. */
  take(): CollectedHeap | undefined
  /** Call it when no more calls follow soon, since records pile up. The next call begins again. */
  pause(): void
}

export interface Surroundings {
  /** Monotonic time in milliseconds, with fractions. */
  now(): number
  /** Milliseconds since 1970 by this machine's clock, which may be wrong. */
  wallClock(): number
  /** The milliseconds of CPU time that the whole process has used. It takes a system call. */
  cpuTime(): number
  /** Absent in the simulator, whose runs are the same on every machine. */
  readonly memoryLimits?: (() => MemoryLimits) | undefined
  /**
   * Reports the fuller of two limits: the heap against its old generation, or the heap and all Buffers against what the container
   * or machine leaves for them. So Buffers count where they can end the process. Compare the two numbers of one call, since the
   * next may describe the other limit. Garbage counts until it is collected.
   *
   * A call takes about 4 µs and no system call, so make one for a batch of small messages. Absent in the simulator, whose runs are
   * the same on every machine.
   */
  readonly heap?: (() => HeapUse) | undefined
  /** Follows the major garbage collections. Absent in the simulator. */
  readonly collections?: (() => Collections) | undefined
  /** A timer has just fired so late. Returns how much of that was a wait for a CPU. It takes system calls. */
  cpuWait(lateMs: number): number
  /** May fire up to a millisecond early, or any amount late: the callback must look at the clock. */
  timer(afterMs: number, then: () => void, options: { readonly unref: boolean }): Timer
  readonly randomness: Randomness
  /** Rejects with the system's error, for example if the port is taken or the address is not this machine's. */
  bind(options: BindOptions, handlers: TransportHandlers): Promise<Transport>
  /** Where the members of this process are bound. Only error messages depend on it. Bound: those members. */
  readonly boundAddresses?: Set<Address> | undefined
  readonly multicast?: ((options: MulticastOptions, handlers: MulticastHandlers) => Multicast) | undefined
  /**
   * All addresses of a host name, as canonical text; an IP address resolves to itself. Rejects with the system's error. `signal` tells
   * that the answer is no longer needed.
   */
  resolve(host: string, signal?: AbortSignal): Promise<readonly string[]>
  /** The addresses of the targets of a name's SRV records, each with its record's port. `onSkipped` gets each target without one, and whether the DNS says that it has none. Rejects with the resolver's error. */
  resolveSrv(name: string, signal?: AbortSignal, onSkipped?: (target: string, isAbsent: boolean) => void, known?: KnownTargets): Promise<readonly Address[]>
  /** `location` is a path or the text of a file URL. Throws if it cannot name a local file. */
  storedFile(location: string): StoredFile
  /**
   * What to advertise for a socket bound to `host`, the likeliest first, never empty: `host` itself, or for a wildcard this machine's
   * addresses. While those cannot be read, the last known ones count; it throws the system's error only if there are none.
   */
  advertisable(host: string): readonly string[]
  /** Whether that address is one of this machine's own at present, other than loopback. */
  owns(host: string): boolean
  /** Unknown programs may reach its sockets, so start() refuses unsafe set-ups. Never true in the simulator. */
  readonly hasRealNetwork?: boolean | undefined
  /** Only error messages depend on it. Never true in the simulator, whose runs are the same on every platform. */
  readonly isWindows?: boolean | undefined
  /** The member belongs to one of rollcall's commands, which have flags for options and do not keep trying. Only messages depend on it. */
  readonly isCommand?: boolean | undefined
  /** The MTU between the processes of this machine. */
  readonly loopbackMtu?: number | undefined
  /** That of the interface with this address, if the system tells. */
  readonly interfaceMtu?: ((host: string) => number | undefined) | undefined
  /** This machine's name, for the default name of a member. */
  hostName(): string
  /**
   * Called each time user code may be about to run, because a handler is called or a promise is settled. The simulator then lets
   * promises settle before its next event; in production it does nothing.
   */
  handedOver(): void
  /** Absent where no service shares the process. */
  readonly context?: StartContext | undefined
  /** Calls back like a timer, as soon as the event loop has polled for I/O. Absent where an iteration takes no time. */
  readonly immediate?: ((callback: () => void) => Timer) | undefined
  /** Calls back once the microtask queue is empty, within this loop iteration. Absent where microtasks take no time. */
  readonly afterMicrotasks?: ((callback: () => void) => void) | undefined
  /**
   * Calls `last` when the process ends by itself: by exiting, by an uncaught error, or with nothing left to do. Only what is done
   * when `last` returns has an effect. Not called if the process is killed. Returns how to take it back.
   */
  atExit(last: () => void): () => void
  /**
   * Calls `leave` at each of these signals. When it has settled, the signal does what it would have done without: it ends the
   * process, unless somebody else listens to it. What it rejects with is uncaught. Returns how to take it back.
   */
  onSignal(signals: readonly LeaveSignal[], leave: SignalListener, options?: SignalOptions): () => void
  /** The same object for all clusters of a process. Absent where the service can have no server. */
  readonly servers?: ProcessServers | undefined
  /**
   * Present if the members know one another from the beginning, as simulated ones can. Takes this member's own claim, and returns the
   * list of all, which is whole by the time of the next timer; undefined for one that comes later. Absent in production, where a member
   * has to find the others.
   */
  readonly acquaint?: ((self: Claim) => Acquaintances | undefined) | undefined
  /** Sees what the cluster holds, as it changes: the simulator's checkers use it. Absent in production. */
  readonly watch?: ClusterWatch | undefined
  /** Is told of leases, topic gaps, presence changes and relays, for the simulator's reports. Absent in production. */
  readonly onActivity?: ActivityListener | undefined
  /** Is told what the member's tasks do, for the simulator's checks and reports. Absent in production. */
  readonly onTask?: TaskObserver | undefined
  /** Called once by each cluster. Absent in production. */
  readonly messageGate?: (() => MessageGate) | undefined
  /** Receives a warning that has neither a handler nor a subscriber. Absent in the simulator, which records all warnings. */
  readonly unheardWarning?: ((code: string, message: string) => void) | undefined
  /** Receives what a user's handler threw, which never goes back into the protocol. */
  uncaught(error: unknown): void
}

/** The parts of `socket.io-adapter` 2.5 that the adapter relies on, declared here so that rollcall need not depend on it. */

export const MessageType = {
  INITIAL_HEARTBEAT: 1,
  HEARTBEAT: 2,
  BROADCAST: 3,
  SOCKETS_JOIN: 4,
  SOCKETS_LEAVE: 5,
  DISCONNECT_SOCKETS: 6,
  FETCH_SOCKETS: 7,
  FETCH_SOCKETS_RESPONSE: 8,
  SERVER_SIDE_EMIT: 9,
  SERVER_SIDE_EMIT_RESPONSE: 10,
  BROADCAST_CLIENT_COUNT: 11,
  BROADCAST_ACK: 12,
  ADAPTER_CLOSE: 13,
} as const

/** The `uid` of a sender that is no server, so that no request waits for it. */
export const EMITTER_UID = 'emitter'

export interface ClusterMessage {
  readonly type: number
  /** Identifies a server. */
  readonly uid: string
  readonly nsp: string
  readonly data?: unknown
}

export interface Namespace {
  readonly name: string
  /** The connected sockets, by ID. */
  readonly sockets: ReadonlyMap<string, unknown>
  /** The ID of the next packet that wants an acknowledgement. */
  _ids: number
  readonly server: {
    readonly _opts?: { readonly connectionStateRecovery?: unknown }
    readonly parentNsps?: ReadonlyMap<unknown, ParentNamespace>
    /** The main namespace. It emits `new_namespace` as soon as another is complete, and among its parent's children. */
    readonly sockets: { prependOnceListener(event: 'new_namespace', listener: () => void): unknown }
  }
}

/** What `io.of()` returns for a regular expression or a function. */
export interface ParentNamespace {
  readonly children: Set<Namespace>
}

export interface BroadcastOptions {
  readonly rooms: ReadonlySet<string>
  readonly except?: ReadonlySet<string>
  readonly flags?: { readonly local?: boolean; readonly timeout?: number }
}

export declare class ClusterAdapterWithHeartbeat {
  readonly nsp: Namespace
  readonly uid: string
  /** Key: a socket's ID. Every connected socket has an entry. */
  readonly sids: ReadonlyMap<string, unknown>
  /** Key: a room that has sockets. */
  readonly rooms: ReadonlyMap<string, unknown>
  protected readonly cleanupTimer: NodeJS.Timeout | undefined
  protected readonly nodesMap: Map<string, number>
  constructor(nsp: Namespace, options: object)
  /** Calls back for each matching socket of this server. */
  protected apply(options: BroadcastOptions, callback: (socket: unknown) => void): void
  init(): void
  close(): Promise<void> | void
  addAll(id: string, rooms: ReadonlySet<string>): void
  delAll(id: string): void
  serverCount(): Promise<number>
  fetchSockets(options: BroadcastOptions): Promise<unknown[]>
  serverSideEmit(packet: unknown[]): Promise<void>
  onMessage(message: ClusterMessage): void
  broadcast(packet: unknown, options: BroadcastOptions): Promise<void>
  broadcastWithAck(
    packet: unknown,
    options: BroadcastOptions,
    onCount: (clients: number) => void,
    onAck: (response: unknown) => void,
  ): void
  addSockets(options: BroadcastOptions, rooms: readonly string[]): Promise<void>
  delSockets(options: BroadcastOptions, rooms: readonly string[]): Promise<void>
  disconnectSockets(options: BroadcastOptions, close: boolean): Promise<void>
}

/** The only clients that an event is for. */
export type Audience = readonly [nsp: string, room: string]

/** Longer names are not worth sending twice. */
const LONGEST_AUDIENCE = 128

/** Undefined unless the event is for a single room. */
export function audienceOf(nsp: string, { rooms }: Pick<BroadcastOptions, 'rooms'>): Audience | undefined {
  if (rooms.size !== 1) return undefined
  const room: unknown = rooms.values().next().value
  return typeof room === 'string' && nsp.length + room.length <= LONGEST_AUDIENCE ? [nsp, room] : undefined
}

export function encodeOptions({ rooms, except, flags }: BroadcastOptions): object {
  return { rooms: [...rooms], except: [...(except ?? [])], flags }
}

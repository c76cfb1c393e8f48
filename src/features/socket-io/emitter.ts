/** Sends events and commands to Socket.IO servers from a member that is none. */
import { RollcallError } from '../../index.ts'
import type { Bus } from './bus.ts'
import { audienceOf, EMITTER_UID, encodeOptions, MessageType } from './contract.ts'
import { encode } from './values.ts'

/**
 * Each selection returns a new emitter. `emit()` resolves once `cluster.leave()` would flush it. It rejects with
 * `ROLLCALL_MESSAGE` if it cannot be encoded or queued, and as `publish()` does if the member cannot publish.
 * During `start()` it waits for that, and rejects with `ROLLCALL_STATE` if the member ends first. Beside a server with
 * the same `Cluster` and topic, it rejects with `ROLLCALL_OPTIONS`.
 */
export interface SocketIoEmitter {
  /** Selects a namespace, with all its clients. The default is `/`. */
  of(namespace: string): SocketIoEmitter
  /** Adds rooms to the selection. Without any, all clients are selected. */
  to(rooms: string | readonly string[]): SocketIoEmitter
  /** The same as `to`. */
  in(rooms: string | readonly string[]): SocketIoEmitter
  /** Leaves out the clients in these rooms. */
  except(rooms: string | readonly string[]): SocketIoEmitter
  /** Emits to the selected clients, without acknowledgements. */
  emit(event: string, ...args: unknown[]): Promise<void>
}

/** The emitter that `createEmitter` returns. Its further methods resolve and reject as `emit()` does. */
export interface ClusterSocketIoEmitter extends SocketIoEmitter {
  /** Selects a namespace, with all its clients. The default is `/`. */
  of(namespace: string): ClusterSocketIoEmitter
  /** Adds rooms to the selection. Without any, all clients are selected. */
  to(rooms: string | readonly string[]): ClusterSocketIoEmitter
  /** The same as `to`. */
  in(rooms: string | readonly string[]): ClusterSocketIoEmitter
  /** Leaves out the clients in these rooms. */
  except(rooms: string | readonly string[]): ClusterSocketIoEmitter
  /** Makes the selected clients join these rooms. */
  socketsJoin(rooms: string | readonly string[]): Promise<void>
  /** Makes the selected clients leave these rooms. */
  socketsLeave(rooms: string | readonly string[]): Promise<void>
  /** Disconnects the selected clients from the namespace. With `close`, it also closes their connections. */
  disconnectSockets(close?: boolean): Promise<void>
  /** Emits to the namespace's own handlers on every server, without acknowledgements. Selected rooms have no effect. */
  serverSideEmit(event: string, ...args: unknown[]): Promise<void>
}

interface Selection {
  readonly nsp: string
  readonly rooms: ReadonlySet<string>
  readonly except: ReadonlySet<string>
}

const EVERYONE: Selection = { nsp: '/', rooms: new Set(), except: new Set() }
/** `PacketType.EVENT` of `socket.io-parser`. */
const EVENT_PACKET = 2
/** A client disconnects when it receives one of these. */
const RESERVED_FOR_CLIENTS = [
  'connect',
  'connect_error',
  'disconnect',
  'disconnecting',
  'newListener',
  'removeListener',
]
/** A server's handlers would take the arguments of these for a socket or a namespace. */
const RESERVED_FOR_SERVERS = ['connect', 'connection', 'new_namespace']

export function emitterOn<M, D>(bus: Bus<M, D>, selection: Selection = EVERYONE): ClusterSocketIoEmitter {
  const to: ClusterSocketIoEmitter['to'] = (rooms) =>
    emitterOn(bus, { ...selection, rooms: union(selection.rooms, rooms) })
  const opts = encodeOptions({ ...selection, flags: {} })

  /** `build` checks the arguments, and returns the message's data. */
  function send(what: string, type: number, build: () => object): Promise<void> {
    const sent = publish(type, build).catch((cause: unknown) => {
      // As with publish(), load must not crash a caller that ignores the promise.
      if (cause instanceof RollcallError && cause.code === 'ROLLCALL_OVERFLOW') sent.catch(() => {})
      if (cause instanceof RollcallError) throw cause
      const reason = cause instanceof Error ? `: ${cause.message}` : ''
      throw new RollcallError('ROLLCALL_MESSAGE', `Socket.IO emitter: ${what} was not sent${reason}`, { cause })
    })
    return sent
  }

  async function publish(type: number, build: () => object): Promise<void> {
    const audience = type === MessageType.BROADCAST ? audienceOf(selection.nsp, selection) : undefined
    await bus.emit(encode({ type, uid: EMITTER_UID, nsp: selection.nsp, data: build() }), audience)
  }

  return {
    of: (name) => emitterOn(bus, { ...EVERYONE, nsp: name.startsWith('/') ? name : `/${name}` }),
    to,
    in: to,
    except: (rooms) => emitterOn(bus, { ...selection, except: union(selection.except, rooms) }),
    emit: (event, ...args) =>
      send('an event', MessageType.BROADCAST, () => ({
        packet: { type: EVENT_PACKET, data: checkedEvent(event, args, RESERVED_FOR_CLIENTS) },
        opts,
      })),
    socketsJoin: (rooms) =>
      send('socketsJoin()', MessageType.SOCKETS_JOIN, () => ({ rooms: checkedRooms(rooms), opts })),
    socketsLeave: (rooms) =>
      send('socketsLeave()', MessageType.SOCKETS_LEAVE, () => ({ rooms: checkedRooms(rooms), opts })),
    disconnectSockets: (close = false) =>
      send('disconnectSockets()', MessageType.DISCONNECT_SOCKETS, () => {
        // A room in this place would disconnect every client.
        if (typeof close !== 'boolean') throw new TypeError('its argument must be a boolean; select clients with in()')
        return { close, opts }
      }),
    serverSideEmit: (event, ...args) =>
      send('an event', MessageType.SERVER_SIDE_EMIT, () => ({
        packet: checkedEvent(event, args, RESERVED_FOR_SERVERS),
      })),
  }
}

function union(known: ReadonlySet<string>, rooms: string | readonly string[]): ReadonlySet<string> {
  return new Set([...known, ...[rooms].flat()])
}

/** Socket.IO's types allow only strings, but it also works with numbers. */
function isName(value: unknown): value is string | number {
  return typeof value === 'string' || typeof value === 'number'
}

function checkedEvent(event: unknown, args: readonly unknown[], reserved: readonly string[]): unknown[] {
  if (!isName(event)) throw new TypeError('its name must be a string')
  if (reserved.includes(String(event))) throw new TypeError(`Socket.IO reserves the name ${event}; use another`)
  if (typeof args.at(-1) === 'function') throw new TypeError('only a server gets acknowledgements; pass no callback')
  return [event, ...args]
}

function checkedRooms(given: unknown): unknown[] {
  const rooms = [given].flat()
  if (!rooms.every(isName)) throw new TypeError("pass a room's name, or an array of names")
  return rooms
}

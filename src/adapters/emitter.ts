/** Sends events to Socket.IO servers from a member that is none. */
import { RollcallError } from '../index.ts'
import type { Bus } from './bus.ts'
import { EMITTER_UID, encodeOptions, MessageType } from './contract.ts'
import { encode } from './values.ts'

/**
 * Each selection returns a new emitter. `emit()` resolves once `cluster.leave()` would flush it. It rejects with
 * `ROLLCALL_MESSAGE` if it cannot be encoded or queued, and as `publish()` does if the member is not running.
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

interface Selection {
  readonly nsp: string
  readonly rooms: ReadonlySet<string>
  readonly except: ReadonlySet<string>
}

const EVERYONE: Selection = { nsp: '/', rooms: new Set(), except: new Set() }
/** `PacketType.EVENT` of `socket.io-parser`. */
const EVENT_PACKET = 2
/** A client disconnects when it receives one of these. */
const RESERVED_EVENTS = ['connect', 'connect_error', 'disconnect', 'disconnecting', 'newListener', 'removeListener']

export function emitterOn<M, D>(bus: Bus<M, D>, selection: Selection = EVERYONE): SocketIoEmitter {
  const to: SocketIoEmitter['to'] = (rooms) => emitterOn(bus, { ...selection, rooms: union(selection.rooms, rooms) })
  return {
    of: (name) => emitterOn(bus, { ...EVERYONE, nsp: name.startsWith('/') ? name : `/${name}` }),
    to,
    in: to,
    except: (rooms) => emitterOn(bus, { ...selection, except: union(selection.except, rooms) }),
    async emit(event, ...args) {
      try {
        checkEvent(event, args)
        const packet = { type: EVENT_PACKET, data: [event, ...args] }
        const data = { packet, opts: encodeOptions({ ...selection, flags: {} }) }
        await bus.publish(encode({ type: MessageType.BROADCAST, uid: EMITTER_UID, nsp: selection.nsp, data }), 'events')
      } catch (cause) {
        if (cause instanceof RollcallError) throw cause
        const reason = cause instanceof Error ? `: ${cause.message}` : ''
        throw new RollcallError('ROLLCALL_MESSAGE', `Socket.IO emitter: an event was not sent${reason}`, { cause })
      }
    },
  }
}

function union(known: ReadonlySet<string>, rooms: string | readonly string[]): ReadonlySet<string> {
  return new Set([...known, ...[rooms].flat()])
}

function checkEvent(event: unknown, args: readonly unknown[]): void {
  if (typeof event !== 'string' && typeof event !== 'number') throw new TypeError('its name must be a string')
  if (RESERVED_EVENTS.includes(String(event))) throw new TypeError(`Socket.IO reserves the name ${event}; use another`)
  if (typeof args.at(-1) === 'function') throw new TypeError('only a server gets acknowledgements; pass no callback')
}

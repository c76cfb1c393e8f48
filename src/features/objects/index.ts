/**
 * `rollcall/objects`: each room or document lives in the memory of one member, and its truth is in your database.
 *
 * @packageDocumentation
 */
import { type Cluster, RollcallError } from '../../index.ts'
import { Kind } from './kind.ts'
import { settingsOf } from './options.ts'
import { Owner, type Run } from './owner.ts'
import { readRequest } from './request.ts'
import { Route } from './route.ts'
import type { ObjectMethod, Objects, ObjectsOptions } from './types.ts'

export type {
  ObjectChange,
  ObjectMethod,
  Objects,
  ObjectSettings,
  ObjectsOptions,
  ObjectStore,
  StoredObject,
  Synchronous,
} from './types.ts'

/**
 * Defines a kind of object. Call it, and define the methods, before `cluster.start()`. The type of the state is
 * inferred from `load`.
 *
 * ```ts
 * const rooms = createObjects(cluster, 'room', { load, save, version })
 * const enter = rooms.write('enter', (room, player: string) => room.players.push(player))
 * await enter('lobby', 'ada') // from any member; resolves once it is saved
 * ```
 *
 * Throws `ROLLCALL_OPTIONS` for wrong arguments, and `ROLLCALL_STATE` if this member keeps that kind already.
 */
export function createObjects<State extends object, M = unknown, D = unknown, P = unknown>(
  cluster: Cluster<M, D, P>,
  kind: string,
  options: ObjectsOptions<State, M>,
): Objects<State> {
  const settings = settingsOf<State>(cluster, kind, options)
  const shared = new Kind(kind, cluster as Cluster, settings)
  const owner = settings.store && new Owner(shared, settings.store)

  function define(isRead: boolean, name: string, run: Run<State>): ObjectMethod<unknown, unknown> {
    if (typeof name !== 'string' || typeof run !== 'function')
      throw new RollcallError('ROLLCALL_OPTIONS', `${isRead ? 'read' : 'write'}() takes a name and a function`)
    const method = shared.support.method(`${kind}.${name}`, { read: readRequest })
    if (owner !== undefined) method.handle(owner.handlerOf(isRead, run))
    return new Route(shared, method, isRead).call
  }

  return { write: define.bind(undefined, false), read: define.bind(undefined, true) } as Objects<State>
}

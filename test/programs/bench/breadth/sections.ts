import type { End } from './ends.ts'
import { lease } from './lease.ts'
import { lists, metrics, pool } from './local.ts'
import { objects, objectsListChange } from './objects.ts'
import { oneWay } from './one-way.ts'
import { presence } from './presence.ts'
import { firstRequests, requests, requestsInOneProcess } from './requests.ts'
import { socketIo, socketIoClients } from './socket-io.ts'
import { commands, simulator } from './tools.ts'

/** Each prints its rows. `near` is the end in its own process. */
export const SECTIONS: Readonly<Record<string, (near: End) => Promise<void>>> = {
  lists,
  metrics,
  pool,
  'first-requests': firstRequests,
  'one-process': requestsInOneProcess,
  requests,
  objects,
  'objects-list-change': objectsListChange,
  'one-way': oneWay,
  presence,
  lease,
  'socket.io': socketIo,
  'socket.io-clients': socketIoClients,
  commands,
  simulator,
}

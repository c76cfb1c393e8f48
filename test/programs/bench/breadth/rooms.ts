/** A small kind of object, whose database is a `Map`. */
import type { Cluster } from '../../../../src/index.ts'
import { createObjects } from '../../../../src/features/objects/index.ts'

export function roomsOn(cluster: Cluster, { isHost = true, maxLoaded = 10_000 } = {}) {
  const rows = new Map()
  const store = {
    load: async (key) => ({ state: { visits: rows.get(key)?.visits ?? 0 }, version: rows.get(key)?.version }),
    save: async (key, { visits }, { expected, version }) =>
      rows.get(key)?.version === expected && Boolean(rows.set(key, { visits, version })),
    version: async (key) => rows.get(key)?.version,
  }
  const rooms = createObjects(cluster, 'room', { ...(isHost && store), maxLoaded, idleMs: Infinity, timeoutMs: 60_000 })
  return { read: rooms.read('read', ({ visits }) => visits), write: rooms.write('write', (room) => ++room.visits) }
}

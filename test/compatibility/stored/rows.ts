/** A table of objects, on which a member of any build can work. */
import { load, type Version } from '../builds.ts'

/** Key: the object's key. `json` is the list of players who have entered that room. */
export type Rows = Record<string, { json: string; version: string }>

/**
 * Starts a new writer, lets a player enter each of the rooms, and returns what it then reads from them.
 * With `savesTwice`, the database client sends each save again, so the member is refused although it has saved.
 */
export async function enterRooms(build: Version, rows: Rows, keys: string[], player: string, savesTwice = false) {
  await using cluster = new (load(build).Cluster)({ host: '127.0.0.1', port: 0 })
  function save(key, { players }, { expected, version }) {
    if (rows[key]?.version !== expected) return false
    rows[key] = { json: JSON.stringify(players), version }
    return true
  }
  const rooms = load(build, 'rollcall/objects').createObjects(cluster, 'room', {
    load: async (key) => ({ state: { players: JSON.parse(rows[key]?.json ?? '[]') }, version: rows[key]?.version }),
    save: async (...query: Parameters<typeof save>) => save(...query) && (!savesTwice || save(...query)),
    version: async (key) => rows[key]?.version,
  })
  const enter = rooms.write('enter', (room, name) => room.players.push(name))
  const players = rooms.read('players', (room) => room.players)
  await cluster.start()
  for (const key of keys) await enter(key, player)
  return await Promise.all(keys.map((key) => players(key)))
}

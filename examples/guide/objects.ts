/** A room that lives on one member, and is saved in a stand-in for a database. */
// #region rooms
import { Cluster, RollcallError } from 'rollcall'
import { createObjects } from 'rollcall/objects'

interface Room {
  players: string[]
}

const cluster = new Cluster({ name: 'game-1', host: '127.0.0.1', port: 0 })
const table = new Map<string, { json: string; version: string }>() // stands for your database

const rooms = createObjects(cluster, 'room', {
  async load(key) {
    const row = table.get(key)
    const state: Room = row ? JSON.parse(row.json) : { players: [] }
    return { state, version: row?.version }
  },
  async save(key, room, { expected, version }) {
    if (table.get(key)?.version !== expected) return false
    table.set(key, { json: JSON.stringify(room), version })
    return true
  },
  version: async (key) => table.get(key)?.version,
})

const enter = rooms.write('enter', (room, player: string) => {
  if (room.players.length === 2) throw Object.assign(new Error('the room is full'), { code: 'FULL', expose: true })
  return room.players.push(player)
})
const players = rooms.read('players', (room) => room.players)
await cluster.start()

for (const player of ['ada', 'bob', 'eve']) {
  try {
    console.log(player, 'has seat', await enter('lobby', player)) // resolves once it is saved
  } catch (error) {
    if (!(error instanceof RollcallError) || error.remote?.code !== 'FULL') throw error
    console.log(player, 'is refused:', error.remote.message)
  }
}
console.log(await players('lobby'))
await cluster.leave()
// #endregion

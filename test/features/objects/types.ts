/** The types of objects. This file is only compiled, against the built declarations. */
import { expectTypeOf } from 'vitest'
import { Cluster } from 'rollcall'
import { createObjects, type ObjectStore } from 'rollcall/objects'

interface Room {
  players: string[]
  turn: number
}

const cluster = new Cluster({ metadata: { role: 'game' }, readMessage: String })
const load = async () => ({ state: { players: [], turn: 0 } as Room, version: null as string | null })
const [save, version] = [async () => true, async () => undefined]

// The state comes from load, and the metadata from the cluster.
const rooms = createObjects(cluster, 'room', {
  load,
  version,
  save: async (_key, room, { expected }) => room.turn > 0 && expected === undefined,
  unload: (_key, room) => expectTypeOf(room).toEqualTypeOf<Room>(),
  hosts: ({ metadata }) => metadata.role === 'game',
  idleMs: process.env['IDLE_MS'],
})
const enter = rooms.write('enter', (room, player: string) => room.players.push(player))
const next = rooms.write('next', (room) => {
  room.turn++
})
const judge = rooms.read('judge', ({ turn }, least: number) => (turn > least ? { isOver: true, turn } : null))
expectTypeOf(await enter('lobby', 'ada')).toEqualTypeOf<number>()
expectTypeOf(await next('lobby')).toEqualTypeOf<void>()
expectTypeOf(await judge('lobby', 1)).toEqualTypeOf<{ isOver: boolean; turn: number } | null>()

// A gateway names the state, and one function can serve both kinds of member.
createObjects<Room>(cluster, 'room', {}).read('turn', (room) => room.turn)
createObjects<Room, { role: string }>(cluster, 'room', { hosts: ({ metadata }) => metadata.role === 'game' })
export const roomsOn = (member: Cluster, store?: ObjectStore<Room>) => createObjects<Room>(member, 'room', store ?? {})
export const logged = (store: ObjectStore<Room>) =>
  createObjects(cluster, 'room', { ...store, load: (key) => store.load(key.trim()) })
// A save that takes any state does not widen it.
const saveAny = async (_key: string, _state: unknown) => true
createObjects(cluster, 'room', { load, version, save: saveAny }).read('turn', (room) => room.turn)
createObjects(cluster, 'room', { load: (_key) => load(), version, save: saveAny }).read('turn', (room) => room.turn)

// @ts-expect-error An async method.
rooms.write('wait', async (room) => room.turn)
// @ts-expect-error A read that assigns.
rooms.read('reset', (room) => (room.turn = 0))
// @ts-expect-error A wrong input.
await enter('lobby', 7)
// @ts-expect-error No input.
await enter('lobby')
// @ts-expect-error A key that is no string.
await next(7)
// @ts-expect-error A save without a verdict.
createObjects(cluster, 'room', { load, version, save: async () => {} })
// @ts-expect-error A missing query.
createObjects(cluster, 'room', { load, save })
// @ts-expect-error A state that no write can change.
createObjects(cluster, 'count', { load: async () => ({ state: 0 }), save, version })

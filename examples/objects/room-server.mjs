// POST /lobby/enter?player=ada, POST /lobby/play?player=ada&word=once, GET /lobby and GET /lobby/events
import { pool } from './pool.mjs'
import { roomsOn } from './rooms.mjs'
import { cluster, serve } from './serve.mjs'

export const rooms = roomsOn(cluster, pool)

await serve({
  watch: (id, send) => rooms.watch(id, (view) => send(JSON.stringify(view))),
  async handle(id, action, { url }) {
    const { player, word } = Object.fromEntries(new URL(url, 'http://localhost').searchParams)
    if (action === 'GET ') return [200, await rooms.look(id)]
    if (action === 'POST enter' && player) return [200, await rooms.enter(id, player)]
    if (action === 'POST play' && player && word) return [200, await rooms.play(id, { player, word })]
    return [400, 'unknown request']
  },
})

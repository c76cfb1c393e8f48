// A game in which the players of a room tell a story, one word each. A player who takes too long is skipped.
import { createObjects } from 'rollcall/objects'
import { Watchers } from './watchers.mjs'

const TURN_MS = 20_000

// #region postgres
const INSERT = 'INSERT INTO rooms (id, state, version) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING'
const UPDATE = 'UPDATE rooms SET state = $2, version = $3 WHERE id = $1 AND version = $4'

const queriesOn = (pool) => ({
  async load(id) {
    const { rows } = await pool.query('SELECT state, version FROM rooms WHERE id = $1', [id])
    return rows[0] ?? { state: { revision: 0, players: [], words: [], turn: 0, deadline: 0 } }
  },
  async save(id, room, { expected, version }) {
    const row = [id, JSON.stringify(room), version]
    const query = expected === undefined ? pool.query(INSERT, row) : pool.query(UPDATE, [...row, expected])
    return (await query).rowCount === 1
  },
  async version(id) {
    const { rows } = await pool.query('SELECT version FROM rooms WHERE id = $1', [id])
    return rows[0]?.version
  },
})
// #endregion

// Clocks differ, so a view has the time that is left, and never more than a turn.
const viewOf = ({ deadline, ...room }) => ({ ...room, leftMs: Math.min(TURN_MS, Math.max(0, deadline - Date.now())) })

function nextTurn(room) {
  room.turn++
  room.deadline = Date.now() + TURN_MS
}

function enter(room, player) {
  if (!room.players.includes(player)) room.players.push(player)
  if (room.turn === 0) nextTurn(room)
}

function play(room, { player, word }) {
  if (room.players[(room.turn - 1) % room.players.length] !== player)
    throw Object.assign(new Error('it is not your turn'), { code: 'NOT_YOUR_TURN', expose: true })
  room.words.push(word)
  nextTurn(room)
}

// Several gateways call this, so only the first call for a turn counts.
function expire(room, turn) {
  if (room.turn === turn) nextTurn(room)
}

export function roomsOn(cluster, pool) {
  const rooms = createObjects(cluster, 'room', queriesOn(pool))
  const look = rooms.read('look', viewOf)
  const watchers = new Watchers(cluster.topic('rooms'))

  /** A write may run twice, so its caller publishes the change. */
  function published(name, change) {
    const write = rooms.write(name, (room, input) => {
      change(room, input)
      room.revision++
      return viewOf(room)
    })
    return async (id, input) => watchers.publish(id, await write(id, input))
  }
  const expireTurn = published('expire', expire)

  /** Calls `show` with each view of the room, until the returned function is called. */
  function watch(id, show) {
    let shown = { revision: -1, turn: 0 }
    let timer

    function onView(view) {
      if (view.revision <= shown.revision) return // publishers overtake each other
      if (view.turn !== shown.turn) setTimer(view.turn, view.leftMs)
      show((shown = view))
    }

    // A turn needs to end only while somebody watches. auctions.mjs has a deadline that needs no client.
    function setTimer(turn, ms) {
      clearTimeout(timer)
      const retry = () => shown.turn === turn && setTimer(turn, 1000)
      timer = setTimeout(() => expireTurn(id, turn).catch(retry), ms)
    }

    const stop = watchers.add(id, onView, async () => onView(await look(id)))
    return () => {
      shown = { revision: Infinity }
      clearTimeout(timer)
      stop()
    }
  }

  return { enter: published('enter', enter), play: published('play', play), look, watch }
}

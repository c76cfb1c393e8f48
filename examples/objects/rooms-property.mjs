// The options of `checkProperty`, and a module for `rollcall-sim swarm --service`.
import 'rollcall/sim/node'
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { postgres } from 'rollcall/sim/backends'
import { History } from './history.mjs'

const env = { ROLLCALL_SEEDS: 'm0,m1,m2', DATABASE_URL: 'postgres://postgres@db/postgres' }
const sql = readFileSync(new URL('./schema.sql', import.meta.url), 'utf8')

let history
/** By process: the view that its client shows. */
const views = new WeakMap()

function watch(rooms) {
  if (views.has(rooms)) return
  views.set(rooms, {})
  rooms.watch('lobby', (view) => views.set(rooms, view))
}

// With one player, the rules of the game hide no doubled write.
async function play(rooms, word) {
  if (!views.get(rooms).players?.length) await rooms.enter('lobby', 'ada')
  await rooms.play('lobby', { player: 'ada', word })
}

function call({ rooms }, action) {
  watch(rooms)
  if (action === 'play') return history.write((word) => play(rooms, word))
  return history.read(async () => (await rooms.look('lobby')).words)
}

const members = (sim) => [...sim.services.keys()].filter((name) => name !== 'db')
const stored = async (sim) => (await sim.call('db', ({ db }) => db.query('SELECT state FROM rooms'))).rows[0]?.state

/** After a failover, a member needs some attempts to replace its connections. */
async function playEverywhere(sim) {
  const attempt = (host) => sim.call(host, (service) => call(service, 'play').catch(() => undefined))
  for (let round = 0; (await Promise.all(members(sim).map(attempt))).includes(undefined); round++) {
    assert.ok(round < 20, 'writes still fail')
    await sim.run(1000)
  }
}

export default {
  members: 3,
  faults: ['harsh', 'silent-failover'],
  program: (NAME) => ({ entry: new URL('./room-server.mjs', import.meta.url), env: { ...env, NAME } }),
  backends: { db: await postgres({ sql }) },
  onSimulation: () => (history = new History()),
  calls: ['play', 'look'],
  call,
  finally: {
    'every client gets the last change, and turns still end': async (sim) => {
      await playEverywhere(sim)
      const { revision, turn } = await stored(sim)
      const shown = () => members(sim).map((host) => views.get(sim.service(host).rooms))
      await sim.runUntil(() => shown().every((view) => view.revision >= revision), { withinMs: 15_000 })
      await sim.runUntil(() => shown().every((view) => view.turn > turn), { withinMs: 35_000 })
    },
    'no write is lost or doubled, and no read is stale': async (sim) => history.check((await stored(sim))?.words ?? []),
  },
}

// Usage: node busy-member.mjs ROOT OPTIONS. A member of the package in ROOT, whose callers keep a few keys busy.
// Each write appends a word to a log. The parent gets the outcome of every call.
import { randomUUID } from 'node:crypto'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'

const KEYS = ['a', 'b', 'c', 'd', 'e', 'f']
const CALLERS = 12

// One statement, which writes the log only if the version was the expected one.
const SAVE = `
  WITH saved AS (
    INSERT INTO lists VALUES ($1, $2, $3)
    ON CONFLICT (id) DO UPDATE SET length = $2, version = $3 WHERE lists.version = $4 RETURNING id
  ), logged AS (
    INSERT INTO words SELECT id, $2 - cardinality($5::text[]) + place, word, $3
    FROM saved, unnest($5::text[]) WITH ORDINALITY AS entries (word, place)
  )
  SELECT FROM saved`

const [root, options] = process.argv.slice(2)
const load = createRequire(join(root, 'package.json'))
const [{ Cluster }, { createObjects }] = [load('rollcall'), load('rollcall/objects')]

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL })
const cluster = new Cluster(JSON.parse(options))
const rowOf = async (id) => (await pool.query('SELECT length, version FROM lists WHERE id = $1', [id])).rows[0]

const lists = createObjects(cluster, 'list', {
  async load(id) {
    const { length = 0, version } = (await rowOf(id)) ?? {}
    return { state: { length, unsaved: [] }, version }
  },
  async save(id, { length, unsaved }, { expected, version }) {
    return (await pool.query(SAVE, [id, length, version, expected, unsaved.splice(0)])).rowCount === 1
  },
  version: async (id) => (await rowOf(id))?.version,
})

const append = lists.write('append', (list, { word, isRefused }) => {
  list.unsaved.push(word)
  if (isRefused) throw Object.assign(new Error('refused after a change'), { code: 'REFUSED', expose: true })
  return ++list.length
})
const lengthOf = lists.read('length', ({ length }) => length)

const calls = []
/** By key: the greatest length that a call has returned. */
const known = Object.fromEntries(KEYS.map((key) => [key, 0]))
let isStopping = false

async function caller() {
  while (!isStopping) {
    const key = KEYS[Math.floor(Math.random() * KEYS.length)]
    const call = { key, least: known[key], word: Math.random() < 0.8 ? randomUUID() : undefined }
    try {
      call.length = await (call.word
        ? append(key, { word: call.word, isRefused: Math.random() < 0.02 })
        : lengthOf(key))
      known[key] = Math.max(known[key], call.length)
    } catch ({ message, mayHaveRun, remote }) {
      Object.assign(call, remote?.code === 'REFUSED' ? { isRefused: true } : { failure: message, mayHaveRun })
    }
    calls.push(call)
    await sleep(10 * Math.random())
  }
}

await cluster.start()
const callers = Array.from({ length: CALLERS }, caller)
// The leave overlaps the last calls, of this member and of its peers.
process.once('message', async () => {
  isStopping = true
  await Promise.all([cluster.leave(), ...callers])
  await pool.end()
  process.send({ calls }, () => process.disconnect())
})
process.send({ address: cluster.self.address })

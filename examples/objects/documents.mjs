// Yjs documents. Redis has a snapshot of each, and a log of the updates since, so that a save sends only new updates.
import { createObjects } from 'rollcall/objects'
import * as Y from 'yjs'
import { Watchers } from './watchers.mjs'

// A reply has at most 1 MiB, and the last one takes a part and the whole log.
const PART_BYTES = 500_000
const LOG_BYTES = 250_000
const LOG_ENTRIES = 100

// One script, so that nothing comes between the comparison and the write.
const SAVE = `
  if (redis.call('hget', KEYS[1], 'version') or '') ~= ARGV[1] then return 0 end
  local revision, base, snapshot = ARGV[3], ARGV[4], ARGV[5]
  if snapshot ~= '' then
    redis.call('hset', KEYS[1], 'snapshot', snapshot)
    redis.call('del', KEYS[2])
  elseif base + redis.call('llen', KEYS[2]) + #ARGV - 5 ~= tonumber(revision) then
    return redis.error_reply('Redis has lost ' .. KEYS[2] .. '; restore it from a backup')
  end
  redis.call('hset', KEYS[1], 'version', ARGV[2], 'revision', revision, 'base', base)
  for index = 6, #ARGV do redis.call('rpush', KEYS[2], ARGV[index]) end
  return 1`

const EMPTY = Buffer.from(Y.encodeStateAsUpdate(new Y.Doc()))

/** The revision of the snapshot. It names that snapshot on every owner alike. */
const baseOf = ({ revision, log }) => revision - log.length

export const queriesOn = (redis) => ({
  async load(id) {
    const both = redis
      .multi()
      .hmgetBuffer(`doc:${id}`, 'version', 'revision', 'base', 'snapshot')
      .lrangeBuffer(`log:${id}`, 0, -1)
    const results = await both.exec()
    for (const [error] of results) if (error) throw error
    const [[, [version, revision, base, snapshot]], [, log]] = results
    const state = { doc: new Y.Doc(), revision: Number(revision), snapshot: snapshot ?? EMPTY, log }
    // Redis evicts each key on its own. Only a snapshot that is stored without its base cannot be checked.
    if ((base !== null || snapshot === null) && baseOf(state) !== Number(base))
      throw new Error(`Redis has lost doc:${id} or log:${id}; restore it from a backup`)
    for (const update of [state.snapshot, ...log]) Y.applyUpdate(state.doc, update)
    return { state: { ...state, unsaved: { updates: [] } }, version: version?.toString() }
  },
  async save(id, state, { expected = '', version }) {
    const { snapshot = '', updates } = state.unsaved
    state.unsaved = { updates: [] }
    const values = [expected, version, state.revision, baseOf(state), snapshot, ...updates]
    return (await redis.eval(SAVE, 2, `doc:${id}`, `log:${id}`, ...values)) === 1
  },
  version: (id) => redis.hget(`doc:${id}`, 'version'),
  unload: (_id, { doc }) => doc.destroy(),
})

function edit(state, update) {
  try {
    Y.applyUpdate(state.doc, update)
  } catch (cause) {
    throw Object.assign(new Error('this is no Yjs update', { cause }), { code: 'BAD_UPDATE', expose: true })
  }
  state.unsaved.updates.push(update)
  state.log.push(update)
  if (state.log.length > LOG_ENTRIES || state.log.reduce((sum, { length }) => sum + length, 0) > LOG_BYTES) {
    const snapshot = Buffer.from(Y.encodeStateAsUpdate(state.doc))
    Object.assign(state, { snapshot, log: [], unsaved: { snapshot, updates: [] } })
  }
  return ++state.revision
}

// Only the last part has the log.
function part(state, offset) {
  const { revision, snapshot, log } = state
  const end = offset + PART_BYTES
  const bytes = snapshot.subarray(offset, end)
  return { base: baseOf(state), bytes, revision, log: end < snapshot.length ? undefined : log }
}

export function documentsOn(cluster, redis) {
  const documents = createObjects(cluster, 'document', queriesOn(redis))
  const write = documents.write('edit', edit)
  const readPart = documents.read('part', part)
  const readRevision = documents.read('revision', ({ revision }) => revision)
  const watchers = new Watchers(cluster.topic('documents'))

  /** Reads a document of any size, as a list of updates. */
  async function open(id) {
    let parts = []
    while (parts.at(-1)?.log === undefined) {
      const next = await readPart(id, parts.length * PART_BYTES)
      parts = parts.every(({ base }) => base === next.base) ? [...parts, next] : [] // a new snapshot: begin again
    }
    const { revision, log } = parts.at(-1)
    return { revision, updates: [Buffer.concat(parts.map(({ bytes }) => bytes)), ...log] }
  }

  /** Calls `send` with each update, until the returned function is called. Yjs takes them in any order, and twice. */
  function watch(id, send) {
    let complete = -1 // it has sent every update up to this revision
    const ahead = new Set()

    function onChange({ revision, update }) {
      send(update)
      if (revision > complete) ahead.add(revision)
      while (ahead.delete(complete + 1)) complete++
    }

    return watchers.add(id, onChange, async () => {
      if ((await readRevision(id)) <= complete) return
      const { revision, updates } = await open(id)
      for (const update of updates) send(update)
      complete = Math.max(complete, revision)
      for (const sent of ahead) if (sent <= complete) ahead.delete(sent)
    })
  }

  return {
    edit: async (id, update) => watchers.publish(id, { revision: await write(id, update), update }),
    open,
    watch,
  }
}

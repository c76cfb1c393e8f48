// The options of `checkProperty`, and a module for `rollcall-sim swarm --service`.
import 'rollcall/sim/node'
import assert from 'node:assert/strict'
import { redis } from 'rollcall/sim/backends'
import { History } from './history.mjs'
import { typed, wordsOf } from './words.mjs'

const env = { ROLLCALL_SEEDS: 'm0,m1,m2', REDIS_URL: 'redis://redis' }

let history
/** By process: the updates that its client has received. */
const received = new WeakMap()

function call({ documents }, action) {
  if (!received.has(documents)) {
    received.set(documents, [])
    documents.watch('notes', (update) => received.get(documents).push(update))
  }
  if (action === 'edit') return history.write((word) => documents.edit('notes', typed(word)))
  return history.read(async () => wordsOf((await documents.open('notes')).updates))
}

const members = (sim) => [...sim.services.keys()].filter((name) => name !== 'redis')

export default {
  members: 3,
  faults: ['harsh', 'silent-failover'],
  program: (NAME) => ({ entry: new URL('./document-server.mjs', import.meta.url), env: { ...env, NAME } }),
  backends: { redis: await redis() },
  onSimulation: () => (history = new History()),
  calls: ['edit', 'open'],
  call,
  finally: {
    'no edit is lost or doubled, no read is stale, and every client has every edit': async (sim) => {
      await sim.run(10_000) // for connections that a failover has left
      await Promise.all(members(sim).map((host) => sim.call(host, (service) => call(service, 'edit'))))
      await sim.run(15_000)
      const { revision, updates } = await sim.call(members(sim)[0], ({ documents }) => documents.open('notes'))
      const words = wordsOf(updates)
      history.check(words)
      assert.equal(revision, words.length, 'an edit was applied twice') // Yjs would hide that
      for (const host of members(sim)) assert.deepEqual(wordsOf(received.get(sim.service(host).documents)), words)
    },
  },
}

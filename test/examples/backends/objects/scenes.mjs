// Scripts for what the searches of the two examples do not force.
import 'rollcall/sim/node'
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ownersOf } from 'rollcall'
import { Simulation } from 'rollcall/sim'
import documents from './documents-property.mjs'
import rooms from './rooms-property.mjs'
import { typed, wordsOf } from './words.mjs'

const MEMBERS = ['m0', 'm1', 'm2']

async function start({ members, program, backends }, key) {
  const sim = new Simulation({ seed: 1, members, program, backends, network: { latencyMs: [1, 8] } })
  await sim.run(10_000)
  const owner = ownersOf(sim.cluster('m0').members(), key)[0].name
  return { sim, owner, others: MEMBERS.filter((name) => name !== owner) }
}

for (const end of ['leave', 'crash']) {
  test(`turns go on after the ${end} of a room's owner`, async () => {
    const { sim, owner, others } = await start(rooms, 'lobby')
    const turns = []
    await sim.call(others[0], (own) => own.rooms.enter('lobby', 'ada'))
    for (const host of others)
      await sim.call(host, (own) => void own.rooms.watch('lobby', ({ turn }) => turns.push(turn)))
    await sim.run(39_000)
    sim[end](owner)
    await sim.run(70_000)
    assert.equal(Math.max(...turns), 6)
  })
}

test('each client ends on the last of simultaneous changes, at once', async () => {
  const { sim } = await start(rooms, 'lobby')
  const shown = new Map()
  for (const host of MEMBERS)
    await sim.call(host, (own) => void own.rooms.watch('lobby', (view) => shown.set(host, view)))
  for (let round = 1; round <= 20; round++) {
    await Promise.all(MEMBERS.map((host) => sim.call(host, (own) => own.rooms.enter('lobby', `${host}/${round}`))))
    await sim.run(50)
    for (const host of MEMBERS) assert.equal(shown.get(host).players.length, 3 * round)
  }
})

test('a move out of turn is refused, without a warning', async () => {
  const { sim, owner, others } = await start(rooms, 'lobby')
  const warnings = []
  sim.cluster(owner).on('warning', (warning) => warnings.push(warning))
  const post = (path) => sim.call(owner, () => fetch(`http://${others[0]}:8080/lobby/${path}`, { method: 'POST' }))
  const statuses = []
  for (const path of ['enter?player=ada', 'enter?player=bob', 'play?player=bob&word=a', 'play?player=ada&word=a'])
    statuses.push((await post(path)).status)
  assert.deepEqual([statuses, warnings], [[200, 200, 409, 200], []])
})

test('a document of over 1 MiB is read whole, while its snapshot is replaced and after a crash', async () => {
  const { sim, owner, others } = await start(documents, 'notes')
  const edit = (word) => sim.call(owner, (own) => own.documents.edit('notes', typed(word, 400_000)))
  const open = async () => wordsOf((await sim.call(others[0], (own) => own.documents.open('notes'))).updates)
  for (const word of ['w2', 'w3', 'w4']) await edit(word)
  const opening = open()
  await sim.run(30)
  await edit('w1')
  assert.deepEqual(await opening, ['w1', 'w2', 'w3', 'w4'])
  await sim.call(owner, (own) => own.documents.edit('notes', typed('w5')))
  sim.crash(owner)
  assert.deepEqual(await open(), ['w1', 'w2', 'w3', 'w4', 'w5'])
})

test('what is no update is refused, and spoils nothing', async () => {
  const { sim, owner } = await start(documents, 'notes')
  const edit = (update) => sim.call(owner, (own) => own.documents.edit('notes', update))
  await assert.rejects(edit(typed('w1').subarray(0, 9)), (error) => error.remote.code === 'BAD_UPDATE')
  assert.equal((await edit(typed('w2'))).revision, 1)
})

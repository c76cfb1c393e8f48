// Scripts for what the searches of the examples do not force.
import 'rollcall/sim/node'
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ownersOf } from 'rollcall'
import { Simulation } from 'rollcall/sim'
import { queriesOn } from './documents.mjs'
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

test('a stop answers an open request, and ends the streams, without a warning', async () => {
  const { sim, others } = await start(rooms, 'lobby')
  const [host, client] = others
  const warnings = []
  sim.cluster(host).on('warning', (warning) => warnings.push(warning))
  const request = (path, method) => sim.call(client, () => fetch(`http://${host}:8080/lobby/${path}`, { method }))
  await request('enter?player=ada', 'POST')
  await request('events')
  sim.pause('db', 1000)
  const entering = request('enter?player=bob', 'POST')
  await sim.run(300)
  sim.leave(host)
  await sim.run(2000)
  assert.deepEqual([(await entering).status, sim.running.includes(host), warnings], [200, false, []])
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

test('simultaneous edits are all stored, also if a snapshot falls between them', async () => {
  const { sim, owner, others } = await start(documents, 'notes')
  const words = Array.from({ length: 250 }, (_, index) => `w${index + 1}`)
  await sim.call(owner, (own) => Promise.all(words.map((word) => own.documents.edit('notes', typed(word)))))
  sim.crash(owner)
  const { revision, updates } = await sim.call(others[0], (own) => own.documents.open('notes'))
  assert.deepEqual([revision, wordsOf(updates)], [250, words])
})

test('a save without an edit stores its version, and keeps the document', async () => {
  const { sim, owner } = await start(documents, 'notes')
  await sim.call(owner, async (own) => {
    const { load, save } = queriesOn(own.redis)
    await own.documents.edit('notes', typed('w1'))
    const { state, version: expected } = await load('notes')
    assert.equal(await save('notes', state, { expected, version: 'next' }), true)
    const loaded = await load('notes')
    assert.deepEqual([loaded.version, wordsOf(loaded.state.log)], ['next', ['w1']])
  })
})

for (const [key, padding] of [
  ['log:notes', 0],
  ['log:notes', 400_000],
  ['doc:notes', 0],
]) {
  test(`a document that has lost ${key} ${padding ? 'after a snapshot ' : ''}takes no edit, and does not open`, async () => {
    const { sim, owner, others } = await start(documents, 'notes')
    const edit = (...args) => sim.call(owner, (own) => own.documents.edit('notes', typed(...args)))
    const warnings = []
    sim.cluster(owner).on('warning', ({ message }) => warnings.push(message))
    await edit('w1', padding)
    await edit('w2')
    await sim.call(owner, (own) => own.redis.del(key))
    await assert.rejects(edit('w3'))
    await assert.rejects(
      sim.call(others[0], (own) => own.documents.open('notes')),
      (error) => error.remote.code === 'OBJECT_NOT_LOADED',
    )
    assert.match(warnings.join(), /Redis has lost/)
  })
}

test('a snapshot that is stored without its base opens, and takes edits', async () => {
  const { sim, owner, others } = await start(documents, 'notes')
  for (const update of [typed('w1', 400_000), typed('w2')])
    await sim.call(owner, (own) => own.documents.edit('notes', update))
  await sim.call(owner, (own) => own.redis.hdel('doc:notes', 'base'))
  sim.crash(owner)
  await sim.run(10_000)
  await sim.call(others[0], (own) => own.documents.edit('notes', typed('w3')))
  assert.deepEqual(wordsOf((await sim.call(others[1], (own) => own.documents.open('notes'))).updates), [
    'w1',
    'w2',
    'w3',
  ])
})

test("an auction that nobody watches closes once after its owner's crash", async () => {
  const program = (name) => ({ ...rooms.program(name), entry: new URL('./auctions.mjs', import.meta.url) })
  const { sim, owner, others } = await start({ ...rooms, program }, 'lamp')
  const request = (method, path) =>
    sim.call(others[0], async () => {
      const response = await fetch(`http://${others[1]}:8080/${path}`, { method })
      return response.ok ? response.json() : response.status
    })
  const rows = async () => (await sim.call('db', ({ db }) => db.query('SELECT * FROM auctions'))).rows

  assert.deepEqual([await request('POST', 'vase/bid?bidder=ada&price=5'), await request('GET', 'vase')], [404, 404])
  const endsAt = await request('POST', 'lamp/open?seconds=20')
  assert.deepEqual(await request('GET', 'lamp'), { status: 'open' })
  assert.equal(await request('POST', 'lamp/bid?bidder=ada&price=5'), 'accepted')
  assert.equal(await request('POST', 'lamp/bid?bidder=bob&price=5'), 'refused')
  sim.crash(owner)
  await sim.run(22_000)

  const closed = await rows()
  assert.deepEqual(
    closed.map(({ id, state }) => [id, state.status]),
    [['lamp', 'closed']],
  )
  assert.ok(closed[0].state.closedAt >= endsAt)
  await sim.run(10_000)
  assert.deepEqual(await rows(), closed)
  assert.equal(await request('POST', 'lamp/bid?bidder=bob&price=9'), 'refused')
  assert.equal((await request('GET', 'lamp')).best.bidder, 'ada')
})

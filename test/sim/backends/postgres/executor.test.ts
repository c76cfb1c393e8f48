import { expect, it, vi } from 'vitest'
import { Database } from '../../../../sim/backends/postgres/server/database.ts'
import { Executor } from '../../../../sim/backends/postgres/server/executor.ts'
import { Session } from '../../../../sim/backends/postgres/server/session.ts'
import { TestClient } from '../../../../sim/backends/postgres/server/test-client.ts'
import { messageOf, queryMessage, SERVER, STATUS } from '../../../../sim/backends/postgres/server/wire.ts'

/** A tick that a microtask schedules runs when no microtask is left. */
const afterMicrotasks = () => new Promise((resolve) => queueMicrotask(() => process.nextTick(resolve)))

const SQL = "INSERT INTO orders VALUES (1); NOTIFY orders, 'new'"

/** In place of PGlite: each statement commits and notifies. The test decides when the disk has the log. */
function databaseWithSlowDisk() {
  const saves = []
  const commit = () => {
    engine.notifications.push(Buffer.from('orders\0new\0'))
    return [messageOf(SERVER.complete, 'INSERT 0 1\0'), messageOf(SERVER.ready, STATUS.idle)]
  }
  const engine = {
    native: { setting: () => '0', throwIfCrashed() {} },
    pglite: { exec: commit, isInTransaction: () => false },
    log: { save: () => new Promise((resolve) => saves.push(resolve)) },
    notifications: [],
    execute: commit,
    query: () => [],
  }
  return { database: new Database(engine, 5000), saves }
}

const owner = { host: 'm0', isClosed: false, onTurn() {}, onReady() {} }

it.each([
  ['a client', (database) => new Executor(new Session(database), owner).run(queryMessage(SQL))],
  ['the test', (database) => new TestClient(database).queries.exec(SQL)],
])('nobody learns of a commit by %s before its log is saved', async (_, commit) => {
  const { database, saves } = databaseWithSlowDisk()
  const [acknowledge, notify, startNext] = [vi.fn(), vi.fn(), vi.fn()]
  const counts = () => [acknowledge, notify, startNext].map(({ mock }) => mock.calls.length)
  database.clients.set(1, { notify })
  void commit(database).then(acknowledge)
  void database.turns.take().then(startNext)
  await afterMicrotasks()
  expect(counts()).toEqual([0, 0, 0])
  for (const save of saves) save()
  await afterMicrotasks()
  expect(counts()).toEqual([1, 1, 1])
})

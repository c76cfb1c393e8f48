/** The test's own access to the database. It takes turns like a connection, so it sees only committed rows. */
import type { Database } from './database.ts'
import { hooksOf } from './hooks.ts'
import type { Queries } from './pglite.ts'
import { Session } from './session.ts'

export class TestClient {
  readonly queries: Queries
  readonly #session: Session
  #isLoggedIn = false

  constructor(database: Database) {
    this.#session = new Session(database)
    const { pglite } = database.engine
    const method =
      (name: keyof Queries): Queries[typeof name] =>
      (...args) =>
        this.inTurn(async () => {
          const result = await pglite[name](...args)
          if (pglite.isInTransaction())
            throw new Error(`db.${name}() left a transaction open, which was rolled back. Use db.transaction().`)
          return result
        })
    this.queries = {
      query: method('query'),
      sql: method('sql'),
      exec: method('exec'),
      transaction: method('transaction'),
    }
  }

  async inTurn<Result>(work: () => Promise<Result>): Promise<Result> {
    const { database, settings, pid } = this.#session
    const { engine, turns } = database
    await turns.take()
    try {
      if (this.#isLoggedIn) settings.use()
      else settings.logIn({ user: 'postgres', database: 'postgres', settings: {} })
      this.#isLoggedIn = true
      engine.native.hooks = hooksOf(this.#session)
      return await work()
    } finally {
      engine.native.throwIfCrashed()
      if (engine.pglite.isInTransaction()) engine.rollBack()
      engine.native.hooks = undefined
      settings.save()
      await database.flush(pid)
      turns.end()
    }
  }
}

/** What a server would keep for one connection, and PGlite's single session cannot. */
import type { Database } from './database.ts'
import type { Answer } from './functions.ts'
import type { TransactionEvent } from './native.ts'
import { Settings } from './settings.ts'
import { Statements } from './statements.ts'
import type { Step } from './step.ts'

export class Session {
  readonly database: Database
  readonly pid: number
  readonly settings: Settings
  readonly statements: Statements
  /** Bound: those that the client listens to. */
  readonly channels: Set<string> = new Set()
  /** The one that runs. The test's own queries have none, and are never repeated. */
  step: Step | undefined
  lastEvent: TransactionEvent | undefined
  /** Bound: the locks and statements of one transaction. */
  readonly #deferred: ((isCommitted: boolean) => void)[] = []
  /** For each open savepoint: how many actions were deferred before it. */
  readonly #savepoints: number[] = []

  constructor(database: Database) {
    this.database = database
    this.pid = database.newPid()
    this.settings = new Settings(database.settings)
    this.statements = new Statements(database.statements)
  }

  /** See {@link Step.once}. */
  once(key: string, act: () => Answer | void): Answer {
    return this.step === undefined ? (act() ?? true) : this.step.once(key, act)
  }

  /** Acts when the transaction ends, or is rolled back to an earlier savepoint. */
  defer(act: (isCommitted: boolean) => void): void {
    this.#deferred.push(act)
  }

  onTransaction(event: TransactionEvent): void {
    // Even the attempt that must wait commits, if a function catches its error.
    if (event === 'commit' && this.step !== undefined) this.step.hasEndedTransaction = true
    this.once(event, () => {
      this.lastEvent = event
      if (event === 'savepoint') this.#savepoints.push(this.#deferred.length)
      else if (event === 'release') this.#savepoints.pop()
      else if (event === 'rollback to') this.#settle(this.#savepoints.pop() ?? 0, false)
      else {
        if (this.step !== undefined) this.step.hasEndedTransaction = true
        this.#savepoints.length = 0
        this.#settle(0, event === 'commit')
      }
    })
  }

  /** For `DISCARD ALL`, and the end of the connection. */
  discard(): void {
    const { locks } = this.database
    locks.release(locks.heldBy(this.pid))
    this.channels.clear()
    this.settings.discard()
    this.statements.closeAll()
  }

  #settle(from: number, isCommitted: boolean): void {
    for (const act of this.#deferred.splice(from)) act(isCommitted)
  }
}

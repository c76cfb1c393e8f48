/** Runs one connection's messages in its turns, and decides when a turn ends. */
import type { Database } from './database.ts'
import { SqlError, type SqlProblem, TIMEOUTS } from './errors.ts'
import { type Refusal, refusalOf, warnOf } from './limits.ts'
import type { Session } from './session.ts'
import { Step } from './step.ts'
import { Transaction } from './transaction.ts'
import { type Message, STATUS, statusIn } from './wire.ts'

/** A reader with a transaction lock keeps its turn this long, since a writer that met the lock might not be repeatable. */
const GRACE_MS = 1000

/** The connection. */
export interface ExecutorOwner {
  readonly host: string
  readonly isClosed: boolean
  close(error: SqlProblem): void
  /** Puts the client's settings in force. */
  onTurn(): void
  /** An exchange has ended, and those settings are still in force. */
  onReady(status: string): void
}

export class Executor {
  readonly #session: Session
  readonly #database: Database
  readonly #owner: ExecutorOwner
  #transaction: Transaction | undefined
  /** Undefined without the turn. Between two messages it is `idle`, and `overdue` after the patience. */
  #turn: 'busy' | 'idle' | 'overdue' | undefined
  #grace: 'unused' | 'running' | 'over' = 'unused'
  /** They end with the turn. */
  #timers: { patience?: NodeJS.Timeout; grace?: NodeJS.Timeout } = {}

  constructor(session: Session, owner: ExecutorOwner) {
    this.#session = session
    this.#database = session.database
    this.#owner = owner
  }

  get isInTransaction(): boolean {
    return this.#transaction !== undefined
  }

  /** Resolves to the replies, once what they acknowledge is durable. */
  async run(message: Message): Promise<readonly Message[]> {
    let step: Step | undefined
    for (;;) {
      const transaction = await this.#resume()
      if (this.#owner.isClosed) return []
      step ??= new Step(this.#session.statements.translate(message))
      const replies = transaction.attempt(step)
      await this.#database.flush(this.#session.pid)
      if (step.wait === undefined) {
        this.#conclude(transaction, step, replies)
        return replies
      }
      if (!transaction.canRepeat(step)) this.#refuse('wait')
      this.#rollBack()
      await step.wait
    }
  }

  /** The client has sent nothing more. */
  idle(): void {
    if (this.#turn === undefined) return
    this.#turn = 'idle'
    this.#database.turns.awaitClient()
    clearTimeout(this.#timers.patience)
    this.#timers.patience = setTimeout(() => {
      this.#turn = 'overdue'
      this.#makeWay()
    }, this.#database.patienceMs)
    const { locks } = this.#database
    if (this.#grace === 'unused' && locks.heldBy(this.#session.pid).some((lock) => lock.endsWithTransaction)) {
      this.#grace = 'running'
      this.#timers.grace = setTimeout(() => {
        this.#grace = 'over'
        this.#makeWay()
      }, GRACE_MS)
    }
    this.#makeWay()
  }

  /** The connection has ended. */
  end(): void {
    if (this.#turn !== undefined) this.#rollBack()
    this.#session.discard()
    this.#session.statements.dropRetired()
  }

  async #resume(): Promise<Transaction> {
    clearTimeout(this.#timers.patience)
    const hadTurn = this.#turn !== undefined
    if (!hadTurn) await this.#database.turns.take(() => this.#makeWay())
    this.#turn = 'busy'
    if (!hadTurn && !this.#owner.isClosed) {
      this.#database.statements.closeUnused()
      this.#owner.onTurn()
      const refusal = this.#transaction?.repeat()
      if (refusal !== undefined) this.#refuse(refusal)
    }
    return (this.#transaction ??= new Transaction(this.#session))
  }

  #conclude(transaction: Transaction, step: Step, replies: readonly Message[]): void {
    const { settings, statements } = this.#session
    const status = statusIn(replies)
    statements.answered(step.request, replies)
    if (status === STATUS.idle) {
      this.#transaction = undefined
      this.#grace = 'unused'
      settings.save()
    } else transaction.record(step, replies)
    if (status === undefined) return
    statements.dropRetired(this.#transaction?.statements)
    this.#database.statements.closeUnused()
    this.#owner.onReady(status)
    if (status === STATUS.idle) this.#endTurn()
  }

  #makeWay(): void {
    const { engine, turns, patienceMs } = this.#database
    if (this.#turn === undefined || this.#turn === 'busy' || !turns.isContended || this.#owner.isClosed) return
    if (this.#transaction?.canMakeWay === true) {
      if (this.#grace !== 'running') this.#rollBack()
    } else if (this.#turn === 'overdue') {
      const what =
        `rolled back a transaction of ${this.#owner.host} that was idle for ${patienceMs} ms while others waited ` +
        '(writers take turns: raise patienceMs for a slow one, and do not await another connection in it)'
      this.#database.noteRollBack(what)
      if (engine.native.setting('idle_in_transaction_session_timeout') === '0') warnOf('idleTransaction')
      this.#owner.close({ ...TIMEOUTS.idle_in_transaction_session_timeout, message: `The Postgres backend ${what}` })
    }
  }

  #refuse(refusal: Refusal): never {
    this.#database.noteRollBack(
      `rolled back a transaction of ${this.#owner.host} to let others run, and could not repeat it`,
    )
    throw new SqlError(refusalOf(refusal))
  }

  #rollBack(): void {
    this.#database.engine.rollBack()
    this.#endTurn()
  }

  #endTurn(): void {
    for (const timer of Object.values(this.#timers)) clearTimeout(timer)
    this.#timers = {}
    if (this.#grace === 'running') this.#grace = 'unused'
    this.#turn = undefined
    this.#database.turns.end()
  }
}

/**
 * A client's transaction gives up the session while it waits for an advisory lock, or if it has only read. Postgres rolls it back
 * then, and its steps are repeated before it goes on. An *exchange* is the steps up to a reply with the transaction's status.
 */
import type { Engine } from './engine.ts'
import { hooksOf } from './hooks.ts'
import type { Refusal } from './limits.ts'
import type { Hooks } from './native.ts'
import type { Session } from './session.ts'
import { Step } from './step.ts'
import { CLIENT, encode, errorIn, type Message, queryMessage, SERVER, STATUS, statusIn, stringAt } from './wire.ts'

/** The bound on the kept steps. A longer transaction keeps the session, and cannot wait for a lock. */
const MAX_BYTES = 4 << 20
const BYTES_PER_STEP = 256

/** These take no snapshot. A query of the server's would, and so make a later `SET TRANSACTION` fail. */
const CONTROL_TAG = /^(?:BEGIN|START|SET|RESET|SHOW|SAVEPOINT|RELEASE|ROLLBACK|LISTEN|UNLISTEN|NOTIFY)\b/
const PREPARING: ReadonlySet<string> = new Set([CLIENT.parse, CLIENT.describe, CLIENT.flush])

const HOLDS_ANYTHING = `SELECT 1 FROM pg_lock_status() WHERE locktype <> 'virtualxid' AND mode <> 'AccessShareLock'
  UNION ALL SELECT 1 FROM pg_cursor() WHERE name <> '' AND NOT is_holdable`

export class Transaction {
  /** The unique names of the statements in its kept steps. */
  readonly statements: Set<string> = new Set()
  readonly #session: Session
  readonly #engine: Engine
  readonly #hooks: Hooks
  readonly #startMs = Date.now()
  /** `writing` includes holding a snapshot, a cursor or a row lock. `failed` holds nothing, and can only be ended. */
  #phase: 'reading' | 'writing' | 'unrepeatable' | 'failed' = 'reading'
  /** The exchanges before its first write that had an effect. Under `READ COMMITTED`, the others leave nothing to restore. */
  #reads: Step[] = []
  /** The open exchange, and all since the first write. */
  #steps: Step[] = []
  #bytes = { reads: 0, steps: 0 }
  /** Whether Postgres has begun it since the last rollback. */
  #isBegun = false

  constructor(session: Session) {
    this.#session = session
    this.#engine = session.database.engine
    this.#hooks = hooksOf(session)
  }

  get canMakeWay(): boolean {
    return (
      (this.#phase === 'reading' || this.#phase === 'failed') &&
      this.#steps.every(({ request }) => PREPARING.has(request.type))
    )
  }

  canRepeat(step: Step): boolean {
    return this.#phase !== 'unrepeatable' && !step.hasEndedTransaction
  }

  /** Returns the replies, which do not count if the step must wait. */
  attempt(step: Step): readonly Message[] {
    const { native } = this.#engine
    // `now()` is the time of the first message.
    const atMs = this.#isBegun ? step.replies && step.atMs : this.#startMs
    this.#isBegun = true
    step.beginAttempt()
    this.#session.step = step
    native.hooks = this.#hooks
    const replies = this.#engine.execute(step.request, atMs)
    native.hooks = undefined
    return replies
  }

  /** The client gets these replies, and its transaction goes on. */
  record(step: Step, replies: readonly Message[]): void {
    step.replies = replies
    this.#steps.push(step)
    this.#bytes.steps += replies.reduce((sum, { body }) => sum + body.length, BYTES_PER_STEP + step.request.body.length)
    const status = statusIn(replies)
    if (status === STATUS.failed && this.#session.lastEvent === 'abort') return this.#forget('failed')
    const hasRestarted = this.#phase === 'failed' && tagsOf([step]).length > 0
    if (hasRestarted || !this.canRepeat(step) || this.#bytes.reads + this.#bytes.steps > MAX_BYTES)
      return this.#forget('unrepeatable')
    if (this.#phase === 'writing') this.#needStatements([step])
    else if (status !== undefined) this.#endExchange(status)
  }

  /** After a rollback. Returns why it cannot go on, if Postgres now gives other results than the client has seen. */
  repeat(): Refusal | undefined {
    this.#isBegun = false
    if (this.#phase === 'failed') this.#engine.execute(queryMessage('BEGIN; SELECT 1 / 0'))
    const isAsBefore = this.#repeats(this.#reads, (now, before) => errorIn(now)?.code === errorIn(before)?.code)
    if (!isAsBefore || !this.#reads.every((step) => step.hasSameTargets) || !this.#hasOnlyRead(this.#reads))
      return 'reread'
    return this.#repeats(this.#steps, (now, before) => encode(essential(now)).equals(encode(essential(before))))
      ? undefined
      : 'wait'
  }

  #repeats(steps: readonly Step[], isSame: (now: readonly Message[], before: readonly Message[]) => boolean): boolean {
    return steps.every((step) => {
      const { request, replies = [] } = step
      // A prepared statement survives a rollback.
      const isSkipped = PREPARING.has(request.type) && errorIn(replies) === undefined
      return isSkipped || isSame(this.attempt(step), replies)
    })
  }

  #endExchange(status: string): void {
    const exchange = this.#steps
    if (status !== STATUS.inTransaction || !this.#hasOnlyRead(exchange)) {
      this.#phase = 'writing'
      return this.#needStatements(exchange)
    }
    if (exchange.some(({ hasEffect }) => hasEffect)) {
      for (const step of exchange) step.isRead = true
      this.#reads.push(...exchange)
      this.#bytes.reads += this.#bytes.steps
      this.#needStatements(exchange)
    }
    this.#steps = []
    this.#bytes.steps = 0
  }

  #hasOnlyRead(steps: readonly Step[]): boolean {
    const tags = tagsOf(steps)
    const hasOpenPortal = steps.filter(({ request }) => request.type === CLIENT.bind).length > tags.length
    const queries = tags.filter((tag) => !CONTROL_TAG.test(tag))
    if (hasOpenPortal || queries.some((tag) => !tag.startsWith('SELECT'))) return false
    if (queries.length === 0) return true
    const keepsSnapshot = this.#engine.native.setting('transaction_isolation')?.startsWith('read ') !== true
    return !keepsSnapshot && this.#engine.query(HOLDS_ANYTHING).length === 0
  }

  #needStatements(steps: readonly Step[]): void {
    for (const { request } of steps) if (request.statement !== undefined) this.statements.add(request.statement.unique)
  }

  #forget(phase: 'unrepeatable' | 'failed'): void {
    this.#phase = phase
    this.#reads = []
    this.#steps = []
    this.#bytes = { reads: 0, steps: 0 }
    this.statements.clear()
  }
}

/** Such as `INSERT 0 1`. */
function tagsOf(steps: readonly Step[]): string[] {
  return steps.flatMap(({ replies = [] }) =>
    replies.filter(({ type }) => type === SERVER.complete).map(({ body }) => stringAt(body)),
  )
}

/** The description of a row has the id of its table, which changes if the transaction has created that. */
function essential(replies: readonly Message[]): readonly Message[] {
  return replies.filter(({ type }) => type === SERVER.row || type === SERVER.complete || type === SERVER.error)
}

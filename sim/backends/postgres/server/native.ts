/** Postgres's interface for extensions. Its hooks report what really runs, also within functions, so no SQL has to be parsed. */
import type { SqlProblem } from './errors.ts'
import { type Answer, type Question, QUESTION_PATH } from './functions.ts'
import type { WasmModule } from './pglite.ts'
import { UtilityStatement } from './utility-statement.ts'

export type TransactionEvent = 'commit' | 'abort' | 'savepoint' | 'release' | 'rollback to'

/** Called from within Postgres, so they must not run a query. */
export interface Hooks {
  /** For any statement but a query or a change of rows. It succeeds without effect unless `run` is called, which throws if it fails. */
  onUtility(statement: UtilityStatement, run: () => void): void
  onTransaction(event: TransactionEvent): void
  onQuestion(question: Question): Answer
}

// From Postgres's xact.h, elog.h and guc.h.
const XACT_EVENTS: readonly (TransactionEvent | undefined)[] = ['commit', undefined, 'abort']
const SUBXACT_EVENTS: readonly TransactionEvent[] = ['savepoint', 'release', 'rollback to']
const ERROR = 21
const PGC_SUSET = 5
const PGC_S_SESSION = 13
const NULL = 0
/** The status of the exception by which PGlite returns to its main loop after an SQL error. */
const MAIN_LONGJMP = 100
const ANSWER_PATH = '/tmp/answer'

export class Native {
  /** Those of the client whose statement runs. Undefined for the server's own statements. */
  hooks: Hooks | undefined
  readonly #module: WasmModule
  #crash: Error | undefined

  constructor(module: WasmModule) {
    this.#module = module
    this.#hookUtilities()
    this.#hookTransactions()
    this.#hookQuestions()
    this.#catchCrashes()
  }

  /** The present value, in the setting's base unit. Unlike a query, this takes no snapshot, and works in a failed transaction. */
  setting(name: string): string | undefined {
    const value = this.#withStrings((pointerTo) => this.#module._GetConfigOption(pointerTo(name), true, false))
    return value === NULL ? undefined : this.#module.UTF8ToString(value)
  }

  /** Like `SET`. Only within `onUtility`. */
  set(name: string, value: string): void {
    this.#withStrings((pointerTo) =>
      this.#module._SetConfigOption(pointerTo(name), pointerTo(value), PGC_SUSET, PGC_S_SESSION),
    )
  }

  /** Fails the statement. Only within `onUtility`. */
  raise({ code, message }: SqlProblem): never {
    const module = this.#module
    module._errstart(ERROR, NULL)
    module._errcode(Buffer.from(code).reduceRight((packed, character) => (packed << 6) | (character - 0x30), 0))
    this.#withStrings((pointerTo) => module._errmsg(pointerTo(message.replaceAll('%', '%%')), NULL))
    return module._errfinish(NULL, 0, NULL)
  }

  throwIfCrashed(): void {
    if (this.#crash !== undefined) throw this.#crash
  }

  #withStrings<Result>(call: (pointerTo: (text: string) => number) => Result): Result {
    const top = this.#module.stackSave()
    const result = call((text) => this.#module.stringToUTF8OnStack(text))
    this.#module.stackRestore(top)
    return result
  }

  #hookUtilities(): void {
    const module = this.#module
    const hook = (plan: number, ...rest: number[]): void => {
      const run = (): void => module._standard_ProcessUtility(plan, ...rest)
      if (this.hooks === undefined) return run()
      const tree = module._nodeToString(plan)
      const statement = new UtilityStatement(module.UTF8ToString(tree))
      module._pfree(tree)
      this.hooks.onUtility(statement, run)
    }
    module.setValue(module._ProcessUtility_hook, module.addFunction(hook, 'viiiiiiii'), '*')
  }

  #hookTransactions(): void {
    const callback = (events: typeof XACT_EVENTS, signature: string): number =>
      this.#module.addFunction((index: number) => {
        const event = events[index]
        if (event !== undefined) this.hooks?.onTransaction(event)
      }, signature)
    this.#module._RegisterXactCallback(callback(XACT_EVENTS, 'vii'), NULL)
    this.#module._RegisterSubXactCallback(callback(SUBXACT_EVENTS, 'viiii'), NULL)
  }

  #hookQuestions(): void {
    const files = this.#module.FS
    const open = files.open.bind(files)
    files.open = (path, ...rest) => {
      if (typeof path !== 'string' || !path.startsWith(QUESTION_PATH)) return open(path, ...rest)
      const question = JSON.parse(Buffer.from(path.slice(QUESTION_PATH.length), 'hex').toString()) as Question
      files.writeFile(ANSWER_PATH, JSON.stringify(this.hooks?.onQuestion(question) ?? null))
      return open(ANSWER_PATH, ...rest)
    }
  }

  /** PGlite swallows every exception, and then gives no reply or a wrong one. */
  #catchCrashes(): void {
    const runMessage = this.#module._PostgresMainLoopOnce.bind(this.#module)
    this.#module._PostgresMainLoopOnce = () => {
      try {
        runMessage()
      } catch (cause) {
        const { status, message } = Object(cause) as { status?: number; message?: string }
        if (status !== MAIN_LONGJMP)
          this.#crash ??= new Error(`PGlite crashed in a statement: ${message}. Try that statement on a real server.`, {
            cause,
          })
        throw cause
      }
    }
  }
}

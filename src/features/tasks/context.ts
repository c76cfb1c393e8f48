import { checkHandler } from '../../cluster/client/isolate.ts'
import type { CallContext } from '../../index.ts'
import type { TaskContext } from './types.ts'

export type Handler = (data: unknown, context: CallContext) => unknown

/** What a context is a view of. */
export interface ContextSource {
  hasReadContext: boolean
  readonly signal: AbortSignal
  handle(handler: Handler): void
  fail(cause: unknown): void
}

/** The second argument of a task. Its fields are made when they are read, which shows whether the task can be stopped. */
export class Context implements TaskContext {
  /** Own properties, so that `{ ...context }` has them. All contexts share the getters, and so their hidden class. */
  static readonly #fields: PropertyDescriptorMap = {
    signal: {
      enumerable: true,
      get(this: Context) {
        return this.#read().signal
      },
    },
    handle: {
      enumerable: true,
      get(this: Context) {
        const run = this.#read()
        return (this.#handle ??= (handler: Handler) => run.handle(checkHandler(handler)))
      },
    },
    fail: {
      enumerable: true,
      get(this: Context) {
        const run = this.#read()
        return (this.#fail ??= (cause?: unknown) => run.fail(cause))
      },
    },
  }

  declare readonly signal: TaskContext['signal']
  declare readonly handle: TaskContext['handle']
  declare readonly fail: TaskContext['fail']
  readonly #run: ContextSource
  #handle: TaskContext['handle'] | undefined
  #fail: TaskContext['fail'] | undefined

  constructor(run: ContextSource) {
    this.#run = run
    Object.defineProperties(this, Context.#fields)
  }

  #read(): ContextSource {
    this.#run.hasReadContext = true
    return this.#run
  }
}

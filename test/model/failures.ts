/** How a handler ends, and where its error must arrive. */
import type { Check } from './subject.ts'

export const never = (): Promise<never> => new Promise(() => {})

export const ENDINGS = {
  returns: () => {},
  throws: (error: () => Error) => {
    throw error()
  },
  rejects: (error: () => Error) => Promise.reject(error()),
  hangs: never,
}

export type Ending = keyof typeof ENDINGS

type Destination = 'onHandlerError' | 'uncaught'

/** The option does not cover a lease's job, nor itself. */
const ALWAYS_UNCAUGHT = ['gain', 'onHandlerError']

export class Failures {
  readonly #hasOption: boolean
  readonly #check: Check
  /** The errors that have yet to arrive. */
  readonly #due = new Map<unknown, Destination>()

  constructor(hasOption: boolean, check: Check) {
    this.#hasOption = hasOption
    this.#check = check
  }

  /** What the handler returns. */
  end(handler: string, ending: Ending): unknown {
    return ENDINGS[ending](() => {
      const error = new Error(`the failure of the handler "${handler}"`)
      this.#due.set(error, this.#hasOption && !ALWAYS_UNCAUGHT.includes(handler) ? 'onHandlerError' : 'uncaught')
      return error
    })
  }

  onArrival(destination: Destination, error): void {
    this.#check(this.#due.get(error) === destination, `unexpected, as ${destination}: ${error?.stack}`)
    this.#due.delete(error)
  }

  checkAllArrived(): void {
    for (const error of this.#due.keys()) this.#check(false, `nobody gets ${(error as Error).message}`)
  }
}

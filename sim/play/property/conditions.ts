/** Adapts the user's conditions to those of `play`, which must return booleans, and records their results in one run. */
import { isThenable } from '../../../src/checks.ts'
import { causeText } from '../../../src/errors.ts'
import type { Simulation } from '../../simulation/simulation.ts'
import type { PlayOptions } from '../play.ts'
import type { PropertyOptions } from './options.ts'

/** Every collection has at most one entry per condition. */
export class Conditions<S, M> {
  /** The `sometimes` conditions that have been true. */
  readonly occurred: Set<string> = new Set()
  /** By `sometimes` condition: what it did instead of returning a boolean. */
  readonly hints: Map<string, string> = new Map()
  /** By invariant or final condition: what it threw. */
  readonly thrown: Map<string, unknown> = new Map()
  /** Mistakes in the test itself, which are no counterexamples. */
  readonly problems: Set<string> = new Set()
  readonly #options: PropertyOptions<S, M>

  constructor(options: PropertyOptions<S, M>) {
    this.#options = options
  }

  watch(sim: Simulation<S, M>): void {
    for (const [name, test] of Object.entries(this.#options.invariants ?? {})) {
      sim.always(name, () => {
        try {
          return passes(this.#synchronous('invariants', name, test(sim)))
        } catch (error) {
          return this.#rethrow(name, error)
        }
      })
    }
    for (const [name, test] of Object.entries(this.#options.sometimes ?? {})) {
      sim.always(name, () => {
        if (!this.occurred.has(name)) this.#observe(name, () => test(sim))
        return true
      })
    }
  }

  finals(): PlayOptions<S, M>['finally'] {
    return Object.fromEntries(
      Object.entries(this.#options.finally ?? {}).map(([name, test]) => {
        const final = async (...parameters: Parameters<typeof test>): Promise<boolean> => {
          try {
            return passes(await test(...parameters))
          } catch (error) {
            return this.#rethrow(name, error)
          }
        }
        return [name, final]
      }),
    )
  }

  #observe(name: string, test: () => unknown): void {
    try {
      const result = this.#synchronous('sometimes', name, test())
      if (result) this.occurred.add(name)
      else if (result === undefined) this.hints.set(name, 'it returned undefined, but must return true')
    } catch (error) {
      if (!this.hints.has(name)) this.hints.set(name, `it threw: ${causeText(error)}`)
    }
  }

  #synchronous(option: string, name: string, result: unknown): unknown {
    if (!isThenable(result)) return result
    result.then(undefined, () => undefined)
    this.problems.add(
      `${option}.${name} returned a promise, but runs between events and must be synchronous; only finally may be async`,
    )
    return false
  }

  #rethrow(name: string, error: unknown): never {
    if (!this.thrown.has(name)) this.thrown.set(name, error)
    throw error
  }
}

/** An assertion that holds returns nothing or, in some libraries, an object for chaining. */
function passes(result: unknown): boolean {
  return result === undefined || Boolean(result)
}

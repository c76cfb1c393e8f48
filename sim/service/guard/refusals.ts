/** What happens when a process uses something that is not simulated: the run fails, or a package gets an error to handle. */
import { causeChain, userStack } from '../../kernel/errors.ts'
import type { Loop } from '../../kernel/loop.ts'
import type { VirtualProcess } from '../../process/process.ts'
import { FACILITIES, type Facility, IMPORT, type Scope, SKIP_CALL } from './apis.ts'
import { callingPackages, describePackages, errorHere, packageNote, timerUserIn } from './caller.ts'
import { warnOnce } from './warn.ts'

/** Why a use fails the run, if nothing more is known about it. */
const REASONS: Readonly<Record<Scope, string>> = {
  plain: `is not deterministic. ${IMPORT}: it simulates Node's timers, clocks, random numbers, HTTP and more`,
  node: `cannot be simulated, or which a module took from Node before 'rollcall/sim/node' was imported; make that the first import, or ${SKIP_CALL}`,
}

/** By the error that a package got: how to fail its run. */
const denials = new WeakMap<object, () => void>()

export function isDenial(error: unknown): error is Error {
  return denials.has(error as object)
}

/** Call it with an error that nobody handled. Fails the run if that is a denial, or was caused by one. */
export function failIfDenied(error: unknown): void {
  for (const cause of causeChain(error)) denials.get(cause)?.()
}

export class Refusals {
  readonly #process: VirtualProcess
  readonly #loop: Loop

  constructor(process: VirtualProcess, loop: Loop) {
    this.#process = process
    this.#loop = loop
  }

  /** Fails the run for a use that could not be prevented. */
  outside(what: string, cause: Error, scope: Scope): void {
    const api = timerUserIn(cause.stack)
    if (api === undefined) this.#fail(what, cause, REASONS[scope])
    else
      this.#fail(
        `${what} in ${api}`,
        cause,
        "cannot be simulated; use setTimeout(), which 'rollcall/sim/node' simulates",
      )
  }

  refuse(what: string, remedy: string = SKIP_CALL): never {
    const cause = errorHere(`${what} cannot be simulated`)
    this.#fail(what, cause, `cannot be simulated; ${remedy}`)
    throw cause
  }

  deny(facility: Facility): Error {
    const { text, remedy, code } = FACILITIES[facility]
    const packages = callingPackages()
    if (packages.length === 0) this.refuse(text, remedy)
    const error = Object.assign(errorHere(`${text} cannot be simulated`), { code })
    denials.set(error, () => this.#fail(text, error, `cannot be simulated; ${remedy}`, packages))
    // A package that finds no terminal goes on to ask tput or stty, which is part of the same attempt.
    const attempt: Facility = facility === 'terminal' ? 'child process' : facility
    warnOnce(
      `${attempt} in ${packages[0]}`,
      `On ${this.#process.machine.name}, ${describePackages(packages)} asked for ${text}, which cannot be simulated, and got an error. ` +
        `If your service depends on that, ${remedy}.`,
    )
    return error
  }

  #fail(what: string, cause: Error, why: string, packages: readonly string[] = callingPackages()): void {
    cause.stack = userStack(cause)
    if (this.#process.ended) return
    this.#loop.fail(
      'SIMULATION_OUTSIDE',
      `${this.#process.machine.name} used ${what}, which ${why}${packageNote(packages)}`,
      { cause },
    )
  }
}

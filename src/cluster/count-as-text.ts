/** The warning for `waitFor(process.env.MIN_MEMBERS)`. Options take numbers as text, but here text is a name. */
import type { Member } from './view/member.ts'
import { RollcallError } from '../errors.ts'
import { numeric } from '../input/normalize.ts'
import type { Warnings } from '../runtime/warnings.ts'
import type { Surroundings, Timer } from '../runtime/surroundings.ts'

/** A member without peers cannot see how those are named, so it gives one that is named "1" this long to arrive. */
const ALONE_MS = 10_000

interface Context {
  readonly members: () => readonly Member[]
  readonly surroundings: Pick<Surroundings, 'timer'>
  readonly warnings: Pick<Warnings, 'warn'>
}

/** Follows one wait for a name, and warns once that name would be reached as a count. */
export class CountAsText {
  readonly #name: string
  readonly #count: number
  readonly #context: Context
  #aloneTimer: Timer | undefined

  /** Undefined unless the name is a count. */
  static of(name: string, context: Context): CountAsText | undefined {
    const count = numeric(name)
    return Number.isSafeInteger(count) && (count as number) > 0
      ? new CountAsText(name, count as number, context)
      : undefined
  }

  private constructor(name: string, count: number, context: Context) {
    this.#name = name
    this.#count = count
    this.#context = context
  }

  /** The wait has begun, or goes on after a change of the members. */
  onWaiting(): void {
    const { members, surroundings } = this.#context
    if (members().length > 1) this.#check()
    else if (this.#count === 1) this.#aloneTimer ??= surroundings.timer(ALONE_MS, () => this.#check(), { unref: true })
  }

  stop(): void {
    this.#aloneTimer?.cancel()
  }

  #check(): void {
    const members = this.#context.members()
    if (members.length < this.#count || members.some(({ name }) => /^\d+$/.test(name))) return
    const problem = `waitFor(${JSON.stringify(this.#name)}) waits for a member of that name`
    const message = `${problem}; to wait for a number of members, pass a number, as in waitFor(${this.#count})`
    this.#context.warnings.warn(
      { kind: 'count-as-text', about: this.#name, once: true },
      () => new RollcallError('ROLLCALL_OPTIONS', message),
    )
  }
}

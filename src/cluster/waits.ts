import { atOnce, printed } from '../input/checks.ts'
import { forCaller, forCallers } from './client/caller.ts'
import type { Lifecycle } from './client/lifecycle.ts'
import type { Member } from './view/member.ts'
import { Pending } from './client/pending.ts'
import type { View } from './view/view.ts'
import { RollcallError } from '../errors.ts'
import type { Warnings } from '../runtime/warnings.ts'
import type { Surroundings } from '../runtime/surroundings.ts'
import { CountAsText } from './count-as-text.ts'

/** A test of `members()`, called at once and after each change of the members, of `self` or of `joined`. */
export type MembersTest<M> = (members: readonly Member<M>[]) => boolean

/** Options of `Cluster.waitFor`. */
export interface WaitOptions {
  /** When aborted, waitFor() rejects with the signal's reason. */
  readonly signal?: AbortSignal | undefined
  /** After this time, 0 to 2^31 - 1 ms, waitFor() rejects with `ROLLCALL_TIMEOUT`. Default: it waits until the cluster ends. */
  readonly timeoutMs?: number | undefined
}

/** `waitFor()`: promises that resolve once a test holds for the members. */
export class Waits<M> {
  /** Bound: the user's own calls. */
  readonly #waits = new Map<Pending<readonly Member<M>[]>, MembersTest<M>>()
  readonly #view: Pick<View<M>, 'members' | 'get'>
  readonly #surroundings: Surroundings
  readonly #warnings: Pick<Warnings, 'warn'>
  readonly #unref: boolean
  readonly #lifecycle: Pick<Lifecycle, 'state'>

  constructor(
    view: Pick<View<M>, 'members' | 'get'>,
    surroundings: Surroundings,
    warnings: Pick<Warnings, 'warn'>,
    options: { readonly unref: boolean; readonly lifecycle: Pick<Lifecycle, 'state'> },
  ) {
    this.#view = view
    this.#surroundings = surroundings
    this.#warnings = warnings
    this.#unref = options.unref
    this.#lifecycle = options.lifecycle
  }

  /** Waits until a member of that name is there, until there are at least so many, or until the test returns true. */
  add(test: string | number | MembersTest<M>, options: WaitOptions): Promise<readonly Member<M>[]> {
    if (typeof test === 'string') return this.#addName(test, options)
    if (typeof test === 'function') return this.#add(test, 'the test did not hold', options)
    // `Number()` of a missing variable of the environment is NaN, and no number of members is ever at least that.
    if (Number.isSafeInteger(test) && test > 0)
      return this.#add(({ length }) => length >= test, `there were fewer than ${test} members`, options)
    throw new RollcallError(
      'ROLLCALL_OPTIONS',
      `waitFor takes a name, a number of members from 1, or a function; got ${printed(test)}`,
    )
  }

  #addName(name: string, options: WaitOptions): Promise<readonly Member<M>[]> {
    const mistake = CountAsText.of(name, {
      members: () => this.#view.members(),
      surroundings: this.#surroundings,
      warnings: this.#warnings,
    })
    const isListed = (): boolean => {
      if (this.#view.get(name) !== undefined) return true
      mistake?.onWaiting()
      return false
    }
    return this.#add(isListed, `member ${JSON.stringify(name)} did not appear`, options, () => mistake?.stop())
  }

  /** `what` begins the message of a timeout. */
  #add(
    test: MembersTest<M>,
    what: string,
    options: WaitOptions,
    onSettled?: () => void,
  ): Promise<readonly Member<M>[]> {
    const names = (): string =>
      this.#view
        .members()
        .map(({ name }) => name)
        .join(', ')
    const hint = (): string =>
      this.#lifecycle.state === 'idle' ? 'start() has not been called' : `members: ${names()}`
    const late = (): RollcallError =>
      forCaller(new RollcallError('ROLLCALL_TIMEOUT', `${what} within ${options.timeoutMs} ms; ${hint()}`))
    const wait = new Pending<readonly Member<M>[]>(this.#surroundings, { ...options, unref: this.#unref }, late)
    if (wait.isSettled) return wait.promise
    wait.onSettled = () => {
      this.#waits.delete(wait)
      onSettled?.()
    }
    this.#waits.set(wait, test)
    this.#check(wait, test, this.#view.members())
    return wait.promise
  }

  /** The members have changed: runs every test again. */
  changed(): void {
    if (this.#waits.size === 0) return
    // A test may change the members or settle other waits.
    for (const [wait, test] of [...this.#waits]) if (!wait.isSettled) this.#check(wait, test, this.#view.members())
  }

  /** Nothing will change any more: all waits are rejected. */
  end(failure: RollcallError): void {
    for (const wait of [...this.#waits.keys()]) wait.reject(forCallers(failure))
  }

  #check(wait: Pending<readonly Member<M>[]>, test: MembersTest<M>, members: readonly Member<M>[]): void {
    try {
      if (atOnce(test(members), 'the test of waitFor()')) wait.resolve(members)
    } catch (error) {
      wait.reject(error)
    }
  }
}

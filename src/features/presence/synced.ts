import { abortSignal, number, objectOf, optional, printed, problemList, problemsOf } from '../../input/checks.ts'
import { forCaller, forCallers, withCaller } from '../../cluster/client/caller.ts'
import type { ClientContext } from '../../cluster/client/client.ts'
import { Pending } from '../../cluster/client/pending.ts'
import { RollcallError } from '../../errors.ts'
import { durationMs, optionsOf, type WithText } from '../../input/normalize.ts'
import type { Timer } from '../../runtime/surroundings.ts'
import type { PresenceCommand } from './commands.ts'
import { SYNC_INTERVAL_MS } from './limits.ts'
import type { SyncedOptions } from './presence.ts'

/** How many missing peers a timeout names. */
const NAMED_LIMIT = 20

const normalize = optionsOf({ timeoutMs: durationMs })
const OPTIONS = objectOf({
  signal: optional(abortSignal),
  timeoutMs: optional(number({ whole: false, atLeast: 0, atMost: 2_147_483_647 })),
})

/** The state of each peer's entries, by its name. */
interface Replicas {
  isSynced(name: string): boolean
  /** The error, if they were dropped because they do not fit. */
  refusal(name: string): RollcallError | undefined
}

/**
 * The pending calls of `synced()`. An owner without entries sends nothing unasked, so each missing peer gets a sync
 * request. It is repeated, because the owner drops its reply if it removes this member meanwhile.
 */
export class SyncWaits<M> {
  readonly #context: ClientContext<M, PresenceCommand>
  readonly #replicas: Replicas
  /** Bound: the user's own calls. */
  readonly #waits = new Set<Pending<void>>()
  #timer: Timer | undefined
  /** Until then, the member list is incomplete. */
  #hasStarted = false

  constructor(context: ClientContext<M, PresenceCommand>, replicas: Replicas) {
    this.#context = context
    this.#replicas = replicas
  }

  async add(options: WithText<SyncedOptions>): Promise<void> {
    const { keepAlive, lifecycle, surroundings, unref } = this.#context
    const { signal, timeoutMs } = checkOptions(options)
    lifecycle.checkIsMember()
    lifecycle.check('other', 'presence entries no longer arrive')
    const wait = new Pending<void>(surroundings, { signal, timeoutMs, unref }, () =>
      forCaller(this.#timeout(timeoutMs)),
    )
    if (wait.isSettled) return wait.promise
    wait.onSettled = () => this.#remove(wait)
    this.#waits.add(wait)
    if (this.#timer === undefined) this.#requestMissing()
    try {
      await keepAlive(wait.promise)
    } catch (error) {
      throw withCaller(error, signal)
    }
  }

  onStarted(): void {
    this.#hasStarted = true
    this.#requestMissing()
  }

  onJoin(name: string): void {
    if (this.#timer !== undefined && !this.#replicas.isSynced(name)) this.#context.post({ type: 'sync', name })
  }

  /** Resolves the calls if no peer is missing, and rejects them if a peer's entries do not fit. */
  check(): void {
    if (this.#waits.size === 0 || !this.#hasStarted) return
    const missing = this.#missing()
    if (missing.length === 0) for (const wait of this.#waits) wait.resolve()
    const refusal = missing
      .values()
      .map((name) => this.#replicas.refusal(name))
      .find(Boolean)
    if (refusal !== undefined) this.end(refusal)
  }

  end(failure: RollcallError): void {
    for (const wait of this.#waits) wait.reject(forCallers(failure))
  }

  #requestMissing(): void {
    this.check()
    if (this.#waits.size === 0 || !this.#hasStarted) return
    const { post, surroundings } = this.#context
    this.#timer = surroundings.timer(SYNC_INTERVAL_MS, () => this.#requestMissing(), { unref: true })
    for (const name of this.#missing()) post({ type: 'sync', name })
  }

  #missing(): string[] {
    return this.#context.view.peers().flatMap(({ name }) => (this.#replicas.isSynced(name) ? [] : [name]))
  }

  #remove(wait: Pending<void>): void {
    this.#waits.delete(wait)
    if (this.#waits.size > 0) return
    this.#timer?.cancel()
    this.#timer = undefined
  }

  #timeout(timeoutMs: number | undefined): RollcallError {
    const missing = this.#missing()
    const names = missing.slice(0, NAMED_LIMIT).map(printed).join(', ')
    const more = missing.length > NAMED_LIMIT ? ` and ${missing.length - NAMED_LIMIT} more` : ''
    const reason = this.#hasStarted
      ? `the entries of ${names}${more} are missing; check the warnings of this member and of those peers, or raise timeoutMs`
      : 'start() has not resolved'
    return new RollcallError('ROLLCALL_TIMEOUT', `presence was not synced within ${timeoutMs} ms: ${reason}`)
  }
}

function checkOptions(written: WithText<SyncedOptions>): SyncedOptions {
  const options = normalize(written)
  const problems = problemsOf(options, OPTIONS)
  if (problems.length === 0) return options as SyncedOptions
  throw new RollcallError('ROLLCALL_OPTIONS', problemList('the options of synced() have', problems))
}

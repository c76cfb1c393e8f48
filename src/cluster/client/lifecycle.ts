import { RollcallError } from '../../errors.ts'
import { type Ending, explain } from './ending.ts'

/** `idle` until start() is called, `starting` until it settles, `running`, `leaving` once leave() is called, `closed` for good. */
export type ClusterState = 'idle' | 'starting' | 'running' | 'leaving' | 'closed'

export type Phase =
  | 'idle'
  /** A `keys` function has not returned. It may itself await a call, so none waits for it. */
  | 'loading-keys'
  | 'binding'
  | 'joining'
  | 'running'
  /** leave() has been called, and the member finishes the work that it has accepted. */
  | 'draining'
  /** No handler runs any more. A new request would be cut off by the end, so it is refused before it can run. */
  | 'drained'
  /** A handler has called leave(), which begins once that handler has returned. */
  | 'leave-called'
  /** It delivers its last messages, announces the leave, and may finish a late handler. The service's timers must survive that. */
  | 'leaving'
  /** Nothing can be sent any more, but the last warnings are still being delivered. */
  | 'stopped'
  | 'closed'
  /** It has closed, and a signal of `leaveOn` will end the process. Timers run until `close` handlers and other members are done. */
  | 'exiting'

/**
 * - `waits`: the call takes effect later, once the start is over.
 * - `skips`: it returns without effect.
 * - `refuses`: it rejects, but a caller that ignores the promise gets a warning in place of an unhandled rejection.
 */
export type Outcome = 'works' | 'waits' | 'skips' | 'refuses' | 'throws'

/** The columns of {@link OUTCOMES}. */
const CALLS = {
  start: 0,
  /** send() and probe(). */
  send: 1,
  /** A method's call(), ask() and askAll(). */
  request: 2,
  broadcast: 3,
  publish: 4,
  /** Changes of this member's entries. */
  presence: 5,
  metadata: 6,
  lease: 7,
  /** Any call that needs only a cluster that has not closed, such as waitFor() or pool(). */
  other: 8,
} as const

export type Call = keyof typeof CALLS

type Row = readonly [Outcome, Outcome, Outcome, Outcome, Outcome, Outcome, Outcome, Outcome, Outcome]

/** A request fails late in a leave, as it can at any time. Any result in its place would be false. */
// oxfmt-ignore
export const OUTCOMES: Readonly<Record<Phase, Row>> = {
  //               start     send     request   broadcast  publish    presence  metadata  lease     other
  idle:           ['works',  'skips', 'throws', 'throws',  'throws',  'works',  'works',  'works',  'works'],
  'loading-keys': ['throws', 'works', 'throws', 'throws',  'throws',  'works',  'works',  'works',  'works'],
  binding:        ['throws', 'works', 'throws', 'throws',  'waits',   'works',  'works',  'works',  'works'],
  joining:        ['throws', 'works', 'works',  'works',   'waits',   'works',  'works',  'works',  'works'],
  running:        ['throws', 'works', 'works',  'works',   'works',   'works',  'works',  'works',  'works'],
  draining:       ['throws', 'works', 'works',  'works',   'works',   'works',  'works',  'throws', 'works'],
  drained:        ['throws', 'works', 'throws', 'works',   'works',   'works',  'works',  'throws', 'works'],
  'leave-called': ['throws', 'works', 'works',  'works',   'throws',  'skips',  'skips',  'throws', 'works'],
  leaving:        ['throws', 'skips', 'throws', 'refuses', 'refuses', 'skips',  'skips',  'throws', 'works'],
  stopped:        ['throws', 'skips', 'throws', 'throws',  'throws',  'works',  'works',  'throws', 'works'],
  closed:         ['throws', 'skips', 'throws', 'throws',  'throws',  'throws', 'throws', 'throws', 'throws'],
  exiting:        ['throws', 'skips', 'throws', 'refuses', 'refuses', 'skips',  'skips',  'throws', 'throws'],
}

/** The cluster's phase, and what each call does in it. Only its session advances it. The checks throw `ROLLCALL_STATE`. */
export class Lifecycle {
  readonly observes: boolean
  #phase: Exclude<Phase, 'drained' | 'exiting'> = 'idle'
  /** How far the start has come. The phases of the end keep it. */
  #reached: 'nothing' | 'socket' | 'start' = 'nothing'
  #isExiting = false
  #ending: Ending | undefined
  readonly #isDrained: () => boolean

  constructor(observes: boolean, isDrained: () => boolean) {
    this.observes = observes
    this.#isDrained = isDrained
  }

  get phase(): Phase {
    if (this.#phase === 'draining' && this.#isDrained()) return 'drained'
    return this.#phase === 'closed' && this.#isExiting ? 'exiting' : this.#phase
  }

  get state(): ClusterState {
    const phase = this.#phase
    if (phase === 'idle' || phase === 'leaving' || phase === 'closed') return phase
    if (this.isDraining) return 'leaving'
    return this.hasStarted ? 'running' : 'starting'
  }

  /** Whether start() has ever resolved. */
  get hasStarted(): boolean {
    return this.#reached === 'start'
  }

  /** Whether it has ever had a socket. */
  get isBound(): boolean {
    return this.#reached !== 'nothing'
  }

  /** The first cause of its end. */
  get ending(): Ending | undefined {
    return this.#ending
  }

  /** From start() until nothing can be sent any more. */
  get isActive(): boolean {
    return this.outcomeOf('send') === 'works'
  }

  get isDraining(): boolean {
    return this.#phase === 'draining'
  }

  /** From the end of the drain, or from leave() if there is none, until the cluster closes. The user gets no membership events. */
  get isDeparting(): boolean {
    return this.#phase === 'leave-called' || this.#phase === 'leaving'
  }

  outcomeOf(call: Call): Outcome {
    return OUTCOMES[this.phase][CALLS[call]]
  }

  check(call: Call, problem: string): void {
    if (this.outcomeOf(call) === 'throws') throw this.error(problem)
  }

  checkIsMember(): void {
    if (!this.observes) return
    throw new RollcallError(
      'ROLLCALL_STATE',
      'an observer cannot send, because members do not list it; remove the option observe',
    )
  }

  /** `method` is the name under which the user knows the call. */
  checkCanSend(call: 'request' | 'broadcast' | 'publish', method: string = call): void {
    this.checkIsMember()
    if (this.outcomeOf(call) !== 'throws') return
    if (this.#phase === 'loading-keys' && this.#ending === undefined)
      throw this.error(`start() is waiting for the keys function; await start() before ${method}()`)
    const isTooEarly = this.#ending === undefined && (this.state === 'idle' || this.state === 'starting')
    throw this.error(isTooEarly ? `call start() before ${method}(), and await it` : `${method}() can no longer send`)
  }

  /** Once the end has begun, the error also names its cause and the remedy. */
  error(problem: string): RollcallError {
    const { state, ending } = this
    const hasEnded = state === 'leaving' || state === 'closed'
    const shownState = !hasEnded && (ending !== undefined || this.#phase === 'stopped') ? 'ending' : state
    const message = `the cluster is ${shownState}: ${problem}`
    if (ending === undefined) return new RollcallError('ROLLCALL_STATE', message)
    const options = typeof ending === 'string' ? undefined : { cause: ending }
    return new RollcallError('ROLLCALL_STATE', `${message}. ${explain(ending)}`, options)
  }

  onStartCalled(): void {
    this.#phase = 'loading-keys'
  }

  onKeysLoaded(): void {
    if (this.#phase === 'loading-keys') this.#phase = 'binding'
  }

  onBound(): void {
    this.#reached = 'socket'
    if (this.#phase === 'binding') this.#phase = 'joining'
  }

  onStarted(): void {
    this.#reached = 'start'
    if (this.#phase === 'joining') this.#phase = 'running'
  }

  /** Only the first cause counts. */
  onEnding(cause: Ending): void {
    this.#ending ??= cause
  }

  /** A signal of `leaveOn` will end the process. */
  onExiting(): void {
    this.#isExiting = true
  }

  onDrain(): void {
    this.#phase = 'draining'
  }

  onLeaveCalled(): void {
    if (this.#phase === 'joining' || this.#phase === 'running' || this.#phase === 'leave-called')
      this.#phase = 'leave-called'
    else if (this.#phase !== 'closed') this.#phase = 'leaving'
  }

  onLeaving(): void {
    this.#phase = 'leaving'
  }

  onStopped(): void {
    this.#phase = this.isDeparting || this.isDraining ? 'leaving' : 'stopped'
  }

  onEnded(reason: RollcallError | undefined): void {
    this.#phase = 'closed'
    this.#ending ??= reason
  }
}

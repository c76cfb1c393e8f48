import { RollcallError } from '../errors.ts'
import { type Ending, explain } from './ending.ts'

/** `idle` until start() is called, `starting` until it settles, `running`, `leaving` once leave() is called, `closed` for good. */
export type ClusterState = 'idle' | 'starting' | 'running' | 'leaving' | 'closed'

/** The cluster's state, and the calls that it allows. Only `Cluster` changes it. The checks throw `ROLLCALL_STATE`. */
export class Lifecycle {
  readonly observes: boolean
  state: ClusterState = 'idle'
  /** False while a `keys` function has not returned, which may itself await a call. */
  hasKeys: boolean = false
  isBound: boolean = false
  /** Within a handler, `state` follows only once that handler has returned. */
  isLeaveCalled: boolean = false
  /** Nothing can be sent any more, although `state` waits for the last warnings. */
  isStopped: boolean = false
  /** The first cause of its end. */
  ending: Ending | undefined
  readonly #hasRunningJob: () => boolean

  constructor(observes: boolean, hasRunningJob: () => boolean) {
    this.observes = observes
    this.#hasRunningJob = hasRunningJob
  }

  get isActive(): boolean {
    return (this.state === 'starting' || this.state === 'running') && !this.isStopped
  }

  /** Whether start() is waiting for nothing but the socket. */
  get isOpening(): boolean {
    return !this.isBound && this.hasKeys && this.state === 'starting' && !this.observes
  }

  get isLeavingWithJob(): boolean {
    return this.state === 'leaving' && this.#hasRunningJob()
  }

  checkIsMember(): void {
    if (!this.observes) return
    throw new RollcallError(
      'ROLLCALL_STATE',
      'an observer cannot send, because members do not list it; remove the option observe',
    )
  }

  checkCanSend(method: string): void {
    this.checkIsMember()
    if (this.isActive && this.isBound) return
    const isTooEarly = this.ending === undefined && (this.state === 'idle' || this.state === 'starting')
    throw this.error(isTooEarly ? `call start() before ${method}(), and await it` : `${method}() can no longer send`)
  }

  /** Once the end has begun, the error also names its cause and the remedy. */
  error(problem: string): RollcallError {
    const { state, ending } = this
    const hasEnded = state === 'leaving' || state === 'closed'
    const shownState = !hasEnded && (ending !== undefined || this.isStopped) ? 'ending' : state
    const message = `the cluster is ${shownState}: ${problem}`
    if (ending === undefined) return new RollcallError('ROLLCALL_STATE', message)
    const options = typeof ending === 'string' ? undefined : { cause: ending }
    return new RollcallError('ROLLCALL_STATE', `${message}. ${explain(ending, this.#hasRunningJob())}`, options)
  }
}

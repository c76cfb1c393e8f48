import { RollcallError } from '../errors.ts'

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

  constructor(observes: boolean) {
    this.observes = observes
  }

  get isActive(): boolean {
    return (this.state === 'starting' || this.state === 'running') && !this.isStopped
  }

  /** Whether start() is waiting for nothing but the socket. */
  get isOpening(): boolean {
    return !this.isBound && this.hasKeys && this.state === 'starting' && !this.observes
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
    const isTooEarly = this.state === 'idle' || this.state === 'starting'
    if (isTooEarly) throw this.error(`call start() before ${method}(), and await it`)
    throw this.error(`call ${method}() before leave() or close(), or start a new Cluster`)
  }

  error(problem: string): RollcallError {
    return new RollcallError('ROLLCALL_STATE', `the cluster is ${this.state}: ${problem}`)
  }
}

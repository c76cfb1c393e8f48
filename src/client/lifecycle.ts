import { RollcallError } from '../errors.ts'

/** `idle` until start() is called, `starting` until it settles, `running`, `leaving` once leave() is called, `closed` for good. */
export type ClusterState = 'idle' | 'starting' | 'running' | 'leaving' | 'closed'

/** The cluster's state, and the calls that it allows. Only `Cluster` changes it. The checks throw `ROLLCALL_STATE`. */
export class Lifecycle {
  readonly observes: boolean
  state: ClusterState = 'idle'
  isBound: boolean = false
  /** Within a handler, `state` follows only once that handler has returned. */
  isLeaveCalled: boolean = false

  constructor(observes: boolean) {
    this.observes = observes
  }

  get isActive(): boolean {
    return this.state === 'starting' || this.state === 'running'
  }

  checkIsMember(): void {
    if (!this.observes) return
    throw new RollcallError('ROLLCALL_STATE', 'an observer only listens, because the others do not know it')
  }

  checkCanSend(): void {
    this.checkIsMember()
    if (this.isActive && this.isBound) return
    throw this.error('it can say something once start() has resolved, and until leave()')
  }

  error(problem: string): RollcallError {
    return new RollcallError('ROLLCALL_STATE', `the cluster is ${this.state}: ${problem}`)
  }
}

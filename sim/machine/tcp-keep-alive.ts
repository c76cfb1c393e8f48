/** TCP keep-alive: probes an idle connection, and gives it up when the peer does not respond. */
import { HostCall, type Scheduler } from '../kernel/scheduler.ts'

export interface KeepAliveOptions {
  readonly idleMs: number
  readonly intervalMs: number
  readonly probes: number
}

interface ProbedConnection {
  /** False while data is unacknowledged: then retransmission decides whether the peer is gone. */
  isIdle(): boolean
  probe(): void
  timeOut(): void
}

export class KeepAlive {
  readonly #scheduler: Scheduler
  readonly #connection: ProbedConnection
  readonly #timer: HostCall
  #options: KeepAliveOptions | undefined
  #unanswered = 0

  constructor(host: string, scheduler: Scheduler, connection: ProbedConnection) {
    this.#scheduler = scheduler
    this.#connection = connection
    this.#timer = new HostCall(host, () => this.#expire())
  }

  /** Undefined while it is off. */
  get idleMs(): number | undefined {
    return this.#options?.idleMs
  }

  /** Undefined turns it off. */
  configure(options: KeepAliveOptions | undefined): void {
    this.#options = options
    this.restart()
  }

  /** Call it whenever a packet arrives from the peer. */
  restart(): void {
    this.#unanswered = 0
    this.#scheduler.cancel(this.#timer)
    if (this.#options !== undefined) this.#scheduler.schedule(this.#timer, this.#scheduler.nowMs + this.#options.idleMs)
  }

  #expire(): void {
    if (this.#options === undefined || !this.#connection.isIdle()) return
    if (this.#unanswered++ >= this.#options.probes) return this.#connection.timeOut()
    this.#scheduler.schedule(this.#timer, this.#scheduler.nowMs + this.#options.intervalMs)
    this.#connection.probe()
  }
}

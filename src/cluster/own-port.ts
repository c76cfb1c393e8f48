/** Tells a port that this same process holds from one that another holds. The system reports both alike. */
import { reasonOf, RollcallError } from '../errors.ts'
import type { Address } from '../protocol/types.ts'

const WILDCARDS = ['0.0.0.0', '::']

/** One member's entry among those of its process. It lives on the service's thread, which outlasts each protocol thread. */
export class OwnPort {
  readonly #all: Set<Address> | undefined
  readonly #wanted: Address
  #bound: Address | undefined

  constructor(all: Set<Address> | undefined, wanted: Address) {
    this.#all = all
    this.#wanted = wanted
  }

  onBound(advertised: Address): void {
    const { host, port } = this.#wanted
    this.#bound = { host, port: port === 0 ? advertised.port : port }
    this.#all?.add(this.#bound)
  }

  onClosed(): void {
    if (this.#bound !== undefined) this.#all?.delete(this.#bound)
  }

  /** Rewords a failure to bind if another member of this process is its cause. */
  explain(error: RollcallError): RollcallError {
    const { host, port } = this.#wanted
    const { code, cause } = error
    if (code !== 'ROLLCALL_ADDRESS' || reasonOf(cause) !== 'EADDRINUSE') return error
    const collides = (other: Address): boolean =>
      other.port === port && (other.host === host || WILDCARDS.includes(host) || WILDCARDS.includes(other.host))
    if (![...(this.#all ?? [])].some(collides)) return error
    const problem = 'another Cluster in this same process has this port, as after a hot reload'
    const remedy = 'keep one Cluster on globalThis, or close the old one and start with waitForPredecessorMs'
    return new RollcallError(code, `${host} port ${port} cannot be bound (EADDRINUSE): ${problem}; ${remedy}`, {
      cause,
    })
  }
}

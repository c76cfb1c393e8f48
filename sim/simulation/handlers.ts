/** The test's handlers of a simulation's events: where each is attached, and how it is removed again. */
import type { Member } from '../../src/cluster/view/member.ts'
import type { LineHandler, Trace } from '../kernel/trace.ts'
import type { Network } from '../network/network.ts'
import { checkedVerdict, type PacketHandler } from '../network/packets.ts'
import type {
  DatagramHandler,
  JoinHandler,
  LeaveHandler,
  MomentHandler,
  Observations,
  SuspectHandler,
  WarningHandler,
} from './observations.ts'

/** The handler of each event of `Simulation.on`. */
export interface SimulationEvents<M> {
  /** A member lists a peer. */
  join: JoinHandler<M>
  /** A member sees a peer change. */
  update: (host: string, member: Member<M>, previous: Member<M>) => void
  /** A member suspects a peer. */
  suspect: SuspectHandler<M>
  /** A suspect has refuted the suspicion. */
  recover: JoinHandler<M>
  /** A member removes a peer. */
  leave: LeaveHandler<M>
  /** A member gives a warning. */
  warning: WarningHandler
  /** A datagram is sent. Its sender reuses the bytes. */
  datagram: DatagramHandler
  /** A datagram is sent to a host. */
  packet: PacketHandler
  /** A line of the trace. */
  trace: LineHandler
  /** A host has just done something. */
  moment: MomentHandler
}

/** An event and its handler. `node:events` also listens to `error`, which never occurs: a failure rejects the run. */
export type Listened<M> =
  | { [Name in keyof SimulationEvents<M>]: [Name, SimulationEvents<M>[Name]] }[keyof SimulationEvents<M>]
  | ['error', () => void]

interface Sources<M> {
  readonly network: Network
  readonly trace: Trace
  readonly observations: Observations<M>
  readonly hostName: (number: number) => string
}

export class Handlers<M> {
  readonly #sources: Sources<M>
  /** Bound: as many as the test has added and not removed. */
  readonly #added = new Set<{ readonly listened: Listened<M>; readonly detach: () => void }>()

  constructor(sources: Sources<M>) {
    this.#sources = sources
  }

  on(listened: Listened<M>): void {
    this.#added.add({ listened, detach: this.#attach(...listened) })
  }

  once(listened: Listened<M>): void {
    const [event, handler] = listened
    const first = (...values: unknown[]): unknown => {
      added.detach()
      return this.#added.delete(added) ? Reflect.apply(handler, undefined, values) : undefined
    }
    const added = { listened, detach: this.#attach(...([event, first] as Listened<M>)) }
    this.#added.add(added)
  }

  remove([event, handler]: Listened<M>): void {
    for (const added of this.#added) {
      if (added.listened[0] !== event || added.listened[1] !== handler) continue
      added.detach()
      this.#added.delete(added)
    }
  }

  /** Returns the function that detaches the handler. */
  #attach(...[event, handler]: Listened<M>): () => void {
    const { network, trace, observations, hostName } = this.#sources
    switch (event) {
      case 'datagram':
        return network.watch((from, to, bytes) => observations.guard(() => handler(from.name, to?.name, bytes)))
      case 'packet':
        return network.inspect((packet) => observations.guard(() => checkedVerdict(handler(packet))))
      case 'trace':
        return trace.watch((line) => observations.guard(() => handler(line)), hostName)
      case 'moment':
        return observations.onMoment(handler)
      case 'warning':
        return observations.onWarning(handler)
      case 'error':
        return () => {}
      default:
        return observations.on(event, handler)
    }
  }
}

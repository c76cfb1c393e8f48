/** The half of a feature that runs beside the user's code. The other half is its layer (src/protocol/layer.ts). */
import type { RollcallError } from '../errors.ts'
import type { PeerEvent } from '../protocol/outbox.ts'
import type { Warnings } from '../runtime/warnings.ts'
import type { Surroundings } from '../surroundings.ts'
import type { MemberEvent, View } from './view.ts'

export interface ClientContext<M, Command> {
  readonly view: View<M>
  readonly surroundings: Surroundings
  readonly unref: boolean
  /** Counts received data that could not be read. */
  readonly refused: { messages: number }
  readonly warnings: Pick<Warnings, 'warn'>
  /** Keeps the process alive until the promise settles, even with `unref`. */
  readonly keepAlive: <Value>(wait: Promise<Value>) => Promise<Value>
  /**
   * Sends the layer a command. Register the call's promise first: events may follow before this returns.
   * With `afterDrain`, the command waits until the datagrams that have arrived by now have been read.
   */
  readonly post: (command: Command, afterDrain?: boolean) => void
}

export interface Client<M, Event = unknown> {
  onEvent(event: Event): void
  /** Called after the user's handlers. `shown` is undefined if the view hides the change. */
  onPeer?(event: PeerEvent, shown: MemberEvent<M> | undefined): void
  /** The cluster has closed: settles every open call. */
  end(failure: RollcallError): void
  /** An event that was in transit at the end. It may be counted as a loss, but not delivered. */
  onLateEvent?(event: Event): void
}

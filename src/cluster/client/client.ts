/** The half of a feature that runs beside the user's code. The other half is its layer (src/protocol/layer.ts). */
import type { RollcallError } from '../../errors.ts'
import type { LayerDefinition } from '../../protocol/layer.ts'
import type { PeerEvent } from '../../protocol/outbox.ts'
import type { Warnings } from '../../runtime/warnings.ts'
import type { Surroundings } from '../../runtime/surroundings.ts'
import type { Drain } from '../drain/drain.ts'
import type { EventContext } from './isolate.ts'
import type { Lifecycle } from './lifecycle.ts'
import type { Memory } from './memory.ts'
import type { StatRule } from './metrics.ts'
import type { MemberEvent, View } from '../view/view.ts'
import type { Warn } from './warn.ts'

export interface ClientContext<M, Command> {
  readonly view: View<M>
  readonly surroundings: Surroundings
  readonly handlerContext: EventContext
  readonly lifecycle: Lifecycle
  readonly drain: Drain
  readonly memory: Memory
  readonly unref: boolean
  /** Counts received data that could not be read. */
  readonly refused: { messages: number }
  readonly warnings: Pick<Warnings, 'warn'>
  readonly warn: Warn
  /** Keeps the process alive until the promise settles, even with `unref`. */
  readonly keepAlive: <Value>(wait: Promise<Value>) => Promise<Value>
  /**
   * Sends the layer a command. Register the call's promise first: events may follow before this returns.
   * With `afterDrain`, the command waits until the datagrams that have arrived by now have been read.
   */
  readonly post: (command: Command, afterDrain?: boolean) => void
  /** A client that this one builds on, which must come earlier in the list of clients. */
  readonly client: <Other extends Client<unknown>>(definition: ClientDefinition<Other>) => Other
}

export interface Client<M, Event = unknown> {
  /** Plain numbers, shown in `stats()` under the layer's name and added to the layer's own. */
  readonly stats?: object
  /** Whether peers may hand the service work through this feature, so that a leave must drain. */
  readonly hasHandler?: boolean
  /** The layer takes commands from now on. Earlier ones were dropped. */
  onBound?(): void
  /** These two enclose each call of the user's `seeds` function, until its promise has settled. */
  beforeSeedsCall?(): void
  afterSeedsCall?(): void
  /** start() has resolved. */
  onStarted?(): void
  onEvent?(event: Event): void
  /** Called while the view still lists that peer. */
  beforePeerLeaves?(name: string): void
  /** That peer has begun to drain. What was sent to it so far must enter its stream now, ahead of the fence. */
  beforeFence?(name: string): void
  /** Called after the user's handlers. `shown` is undefined if the view hides the change. `hasReturned`: a departed instance is back. */
  onPeer?(event: PeerEvent, shown: MemberEvent<M> | undefined, hasReturned: boolean): void
  /** The user has called leave(), which first finishes the accepted work. Until `beforeEnd`, the feature goes on working. */
  onDrain?(): void
  /** The member is about to announce its leave or to close, and the layer has not been notified yet. */
  beforeEnd?(call: 'leave' | 'close'): void
  /** The process exits, and the peers have not been notified yet. */
  beforeExit?(): void
  /** The cluster has closed: rejects every open call with `failure`. `reason` is the error that closed it, if one did. */
  end?(failure: RollcallError, reason: RollcallError | undefined): void
  /** An event that was in transit at the end. It may be counted as a loss, but not delivered. */
  onLateEvent?(event: Event): void
}

/** `Extra` is what the composition root adds to the context. */
export interface ClientDefinition<Created extends Client<unknown> = Client<unknown>, Extra = unknown> {
  readonly layer: Pick<LayerDefinition, 'name'>
  /** A rule for each number in the `stats` of the client and its layer. */
  readonly metrics?: readonly StatRule[]
  create(context: ClientContext<unknown, unknown> & Extra): Created
}

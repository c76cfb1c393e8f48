/** The requests that this member has received and not answered. */
import type { Request } from '../../shared/intake/received-message.ts'
import { type RemoteFailure, RollcallError } from '../../../errors.ts'
import { BoundedMap } from '../../../protocol/tools/bounded-map.ts'
import type { Surroundings } from '../../../runtime/surroundings.ts'
import { isOnlyAbort } from '../../../input/thrown.ts'
import type { MessageEvent, Sender } from './commands.ts'
import { encodeFailure } from './failure.ts'
import { FAILURE_OUTCOMES, type Outcomes } from './outcomes.ts'
import type { Stalls } from './stalls.ts'
import type { HandledCounts } from './stats.ts'

/** A `message` handler need never reply, and a cancellation can be lost. The oldest can then no longer be cancelled. */
export const SERVED_LIMIT = 65_536

/** The reasons of an aborted signal. */
const ABORTS = {
  cancelled: ['ROLLCALL_TIMEOUT', 'the caller has timed out, or has aborted the request'],
  removed: ['ROLLCALL_NO_MEMBER', 'the caller is no longer a member'],
  closed: ['ROLLCALL_STATE', 'this member has closed before its reply'],
} as const

type Abort = keyof typeof ABORTS

interface Owner extends Pick<Surroundings, 'handedOver'> {
  readonly stalls: Stalls
  /** Called once for each request: at its reply, or when its caller is gone. */
  onEnded(request: ServedRequest, outcome: keyof HandledCounts): void
  send(request: ServedRequest, data: Uint8Array, isFailure: boolean): void
}

export class ServedRequest implements Request {
  readonly caller: Sender
  readonly number: number
  /** Undefined for `ask()`. */
  readonly method: string | undefined
  /** This member has sent it to itself. */
  readonly isLocal: boolean
  /** Its caller was removed as failed, and so has probably removed this member too. */
  isCutOff: boolean = false
  readonly #owner: Owner
  readonly #stallMark: number
  #outcome: keyof HandledCounts | undefined
  #abort: Abort | undefined
  #isAnswered = false
  /** Created on demand, because it would add a quarter to the cost of a call. */
  #controller: AbortController | undefined

  constructor({ from, number, method }: MessageEvent, isLocal: boolean, owner: Owner) {
    this.caller = from
    this.number = number
    this.method = method
    this.isLocal = isLocal
    this.#owner = owner
    this.#stallMark = owner.stalls.mark
  }

  get stalledMs(): number {
    return this.#owner.stalls.msSince(this.#stallMark)
  }

  /** Unlike `isAborted`, it is false for a caller that has left and awaits its replies. */
  get isGivenUp(): boolean {
    return this.#abort === 'cancelled' || this.isCutOff
  }

  get signal(): AbortSignal {
    if (this.#controller === undefined) {
      this.#controller = new AbortController()
      this.#abortSignal()
    }
    return this.#controller.signal
  }

  get isAborted(): boolean {
    return this.#abort !== undefined
  }

  /** No handler may begin: the caller has cancelled it, or was notified that none will. */
  get isSkipped(): boolean {
    return this.#abort === 'cancelled' || this.#outcome === 'noHandler'
  }

  /** A caller that was removed here may still be waiting, and gets its reply if it returns. */
  get needsReply(): boolean {
    return !this.#isAnswered && (this.#abort === undefined || this.#abort === 'removed')
  }

  reply(data: Uint8Array): void {
    if (this.needsReply) this.#answer('ok', data)
  }

  fail(reason: RemoteFailure['reason'], thrown: unknown): void {
    if (this.needsReply) this.#answer(FAILURE_OUTCOMES[reason], encodeFailure(reason, thrown))
  }

  abort(cause: Abort): void {
    this.#abort = cause
    this.#end('cancelled')
    this.#abortSignal()
  }

  /** Whether a handler that threw this has only passed on the abort of its signal, as `fetch` and `setTimeout` do. */
  isOwnAbort(thrown: unknown): boolean {
    return this.isAborted && isOnlyAbort(thrown, this.signal.reason)
  }

  #answer(outcome: keyof HandledCounts, data: Uint8Array): void {
    this.#isAnswered = true
    this.#end(outcome)
    this.#owner.send(this, data, outcome !== 'ok')
  }

  #end(outcome: keyof HandledCounts): void {
    const isFirst = this.#outcome === undefined
    this.#outcome = outcome
    if (isFirst) this.#owner.onEnded(this, outcome)
  }

  #abortSignal(): void {
    if (this.#abort === undefined || this.#controller === undefined) return
    const [code, message] = ABORTS[this.#abort]
    this.#owner.handedOver()
    this.#controller.abort(new RollcallError(code, message))
  }
}

export class ServedRequests {
  /** Key: the request's number. It has 23 random bits, and a collision costs only a cancellation. */
  readonly #open = new BoundedMap<number, ServedRequest>(SERVED_LIMIT)
  readonly #owner: Owner

  constructor(surroundings: Pick<Surroundings, 'handedOver'>, outcomes: Outcomes, stalls: Stalls, send: Owner['send']) {
    this.#owner = {
      stalls,
      send,
      handedOver: () => surroundings.handedOver(),
      onEnded: (request, outcome) => {
        outcomes.handled(request.method)[outcome]++
        if (this.#open.get(request.number) === request) this.#open.delete(request.number)
      },
    }
  }

  add(event: MessageEvent, isLocal: boolean): ServedRequest {
    const request = new ServedRequest(event, isLocal, this.#owner)
    this.#open.set(request.number, request)
    return request
  }

  cancel({ instance }: Sender, number: number): void {
    const request = this.#open.get(number)
    if (request?.caller.instance === instance) request.abort('cancelled')
  }

  onLeave(name: string, isGraceful: boolean): void {
    for (const request of this.#open.values()) {
      if (request.caller.name !== name) continue
      request.isCutOff = !isGraceful
      request.abort('removed')
    }
  }

  end(): void {
    for (const request of this.#open.values()) request.abort('closed')
  }
}

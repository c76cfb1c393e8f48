/** The caller's side. A wrong choice of owner costs a second copy of the object, and does no harm. */
import { printed } from '../../input/checks.ts'
import type { Ticket } from '../../cluster/drain/tickets.ts'
import type { Entry } from '../../cluster/drain/work.ts'
import { type Member, type Method, ownersOf, RollcallError } from '../../index.ts'
import { BoundedMap } from '../../protocol/tools/bounded-map.ts'
import type { Kind } from './kind.ts'
import type { Servers, Turn } from './order.ts'
import { CODES, encodeInput, isKey, KEY_LIMIT, notSent, type Request, UNWANTED } from './request.ts'

/** How long a member without the method is passed over. It may be a gateway, or of an older release. */
const PASS_OVER_MS = 5000
/** Between two rounds of all hosts. */
const PAUSE_MS = 100
/** A member that is forgotten costs one pause between two writes. */
const SERVERS_LIMIT = 4096

const NOT_SAVED: readonly unknown[] = [CODES.busy, CODES.notLoaded, CODES.notHost]

/** One call, through all its attempts. */
interface Outgoing {
  readonly key: string
  readonly input: Uint8Array
  /** Undefined for a read. */
  readonly turn: Turn | undefined
  /** That owner may be the only one without its database, so one other gets this call. */
  notLoaded: { readonly owner: Member; readonly error: RollcallError } | undefined
  /** Why it has last come back. */
  returned: RollcallError | undefined
  /** Its last step was to wait for a host. */
  isUnserved: boolean
}

/** One for each method. */
export class Route<State> implements Servers {
  readonly #kind: Kind<State>
  readonly #method: Method<Request>
  readonly #isRead: boolean
  /** Key: instance. Value: until when. Bound: the members of five seconds. */
  readonly #passedOver = new Map<string, number>()
  /** The instances that have answered this method. */
  readonly #servers = new BoundedMap<string, true>(SERVERS_LIMIT)

  constructor(kind: Kind<State>, method: Method<Request>, isRead: boolean) {
    this.#kind = kind
    this.#method = method
    this.#isRead = isRead
  }

  has(instance: string): boolean {
    return this.#servers.has(instance) || instance === this.#kind.cluster.self.instance
  }

  readonly call = async (key: string, given: unknown, ...extra: unknown[]): Promise<unknown> => {
    const { order, support, settings } = this.#kind
    const { surroundings, drain } = support
    const { timeoutMs } = settings
    this.#checkArguments(key, extra)
    const input = encodeInput(given)
    const turn = this.#isRead ? undefined : order.enter(key)
    const call: Outgoing = { key, input, turn, notLoaded: undefined, returned: undefined, isUnserved: false }
    let now = surroundings.now()
    const until = now + timeoutMs
    // A last attempt with hardly any time would only end as uncertain.
    const lastAt = until - timeoutMs / 10
    let isWaiting = false
    // A leave waits for a call's first request. If that is put off or comes back, it must wait for the call itself.
    const ticket = drain.ticket('call')
    let work: Entry | undefined
    try {
      for (; now < lastAt; now = surroundings.now()) {
        if (turn?.isOvertaken) throw call.notLoaded?.error ?? this.#overtakenError(call)
        const owner = this.#ownerOf(call, now)
        const round = owner && (turn === undefined ? 0 : turn.take(owner, this))
        isWaiting = owner !== undefined && round === undefined
        if (work === undefined && (isWaiting || call.returned !== undefined))
          drain.work.add((work = workOf(call, ticket)))
        call.isUnserved = owner === undefined
        if (owner === undefined) await this.#awaitHost(call)
        else if (round === undefined) await this.#awaitTurn(call, owner, lastAt - now)
        else {
          const leftMs = Math.round(until - now)
          const request: Request = [key, input, leftMs, this.#isRead, round]
          try {
            const reply = await this.#method.call(owner.name, request, { timeoutMs: leftMs })
            this.#servers.set(owner.instance, true)
            turn?.onSaved()
            return reply
          } catch (error) {
            if (!(error instanceof RollcallError) || !this.#movesOn(call, error, owner)) throw error
            call.returned = error
            turn?.putBack()
          }
        }
      }
      throw this.#lateError(call, isWaiting)
    } finally {
      turn?.end()
      if (work !== undefined) drain.work.delete(work)
    }
  }

  #checkArguments(key: unknown, extra: readonly unknown[]): void {
    const { name } = this.#method
    if (!isKey(key)) {
      const rule = `must be a string of at most ${KEY_LIMIT} characters`
      throw notSent('ROLLCALL_OPTIONS', `the key of "${name}" ${rule}; got ${printed(key)}`)
    }
    if (!key.isWellFormed()) {
      const problem = 'has a lone surrogate, which a database stores like any other'
      throw notSent('ROLLCALL_OPTIONS', `the key of "${name}" ${problem}; pass key.toWellFormed(), or refuse that key`)
    }
    if (extra.length > 0)
      throw notSent('ROLLCALL_OPTIONS', `"${name}" takes no further argument; put all values into its input`)
  }

  #ownerOf({ key, notLoaded, turn }: Outgoing, now: number): Member | undefined {
    const passedOver = this.#passedOver
    for (const [instance, until] of passedOver) if (until <= now) passedOver.delete(instance)
    const all = this.#kind.hosts()
    let hosts = all
    if (passedOver.size > 0 || notLoaded !== undefined)
      hosts = hosts.filter(({ instance }) => !passedOver.has(instance) && instance !== notLoaded?.owner.instance)
    const substitute = turn?.substitute
    if (substitute !== undefined && now < substitute.until) {
      const host = hosts.find(({ instance, leaving }) => instance === substitute.instance && !leaving)
      if (host !== undefined) return host
    }
    const owner = ownersOf(hosts, key)[0]
    if (turn !== undefined && owner !== undefined && passedOver.size > 0 && this.has(owner.instance)) {
      const until = passedOver.get((ownersOf(all, key)[0] as Member).instance)
      if (until !== undefined) turn.substitute = { instance: owner.instance, until }
    }
    // Then all are leaving, and a peer may close before its reply.
    return owner?.leaving ? hosts.find(({ name }) => name === this.#kind.cluster.self.name) : owner
  }

  async #awaitHost({ notLoaded, turn }: Outgoing): Promise<void> {
    const { state } = this.#kind.cluster
    if (notLoaded !== undefined) throw notLoaded.error
    if (state === 'idle' || state === 'closed')
      throw notSent('ROLLCALL_STATE', `the cluster is ${state}: "${this.#method.name}" needs a running member`)
    const pause = this.#kind.sleep(PAUSE_MS, { unref: false })
    if (turn === undefined || this.#passedOver.size === 0) await pause
    else await turn.stepAside({ servers: this, instances: new Set(this.#passedOver.keys()) }, pause)
    if (!turn?.isOvertaken) this.#passedOver.clear()
  }

  async #awaitTurn({ turn, input }: Outgoing, owner: Member, ms: number): Promise<void> {
    const release = this.#kind.support.direct.reserve(owner.name, input)
    await turn?.wait(ms)
    release()
  }

  /** Corrects the error's `mayHaveRun`, and returns whether the call may be sent again. */
  #movesOn(call: Outgoing, error: RollcallError, owner: Member): boolean {
    const { code, remote } = error
    if (this.#isRead || NOT_SAVED.includes(remote?.code)) Object.assign(error, { mayHaveRun: false })
    if (remote === undefined) return code === 'ROLLCALL_NO_MEMBER' && error.mayHaveRun === false
    if (isUnwanted(error)) return true
    if (remote.reason === 'no-handler' || remote.code === CODES.notHost) {
      this.#passedOver.set(owner.instance, this.#kind.support.surroundings.now() + PASS_OVER_MS)
      return true
    }
    this.#servers.set(owner.instance, true)
    if (remote.code !== CODES.notLoaded || call.notLoaded !== undefined) return false
    call.notLoaded = { owner, error }
    return true
  }

  /** It has come back from its owner, or has stepped aside. */
  #overtakenError({ returned }: Outgoing): RollcallError {
    if (returned !== undefined && returned.remote?.reason !== 'no-handler') return returned
    return this.#unservedError(`"${this.#method.name}" before a later write to its key`)
  }

  #lateError({ notLoaded, returned }: Outgoing, isWaiting: boolean): RollcallError {
    if (notLoaded !== undefined) return notLoaded.error
    if (returned !== undefined && returned.remote === undefined) return returned
    const call = `"${this.#method.name}" within ${this.#kind.settings.timeoutMs} ms`
    if (isWaiting || (returned !== undefined && isUnwanted(returned))) {
      const cause = isWaiting ? "it has waited for this member's other writes to that key" : 'its owner has stalled'
      return notSent('ROLLCALL_TIMEOUT', `no member has begun ${call}, since ${cause}; nothing was saved, so try again`)
    }
    return this.#unservedError(call)
  }

  #unservedError(call: string): RollcallError {
    const remedy =
      'check that a member with load() defines it, that hosts() accepts that member, and that it is not leaving'
    return notSent('ROLLCALL_NO_MEMBER', `no member has served ${call}; ${remedy}`)
  }
}

/** A leave does not wait for a host that may never come. */
function workOf(call: Outgoing, ticket: Ticket): Entry {
  return {
    get ticket() {
      return call.isUnserved ? undefined : ticket
    },
  }
}

function isUnwanted({ remote }: RollcallError): boolean {
  return remote?.code === CODES.notHost && remote.message === UNWANTED
}

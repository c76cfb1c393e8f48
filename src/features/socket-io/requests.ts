/** One namespace's pending requests. Each waits for the servers that it began with, until they answer or are gone. */
import { randomBytes } from 'node:crypto'

/** A timer that is this late shows a stall of this process. */
const STALL_MS = 100
/** A request with a shorter timeout has no time to spare for a member that may run no server. */
const SHORTEST_OPTIONAL_MS = 10

export interface Response {
  readonly requestId: string
  readonly sockets: readonly unknown[]
  readonly clientCount: number
  readonly packet: unknown
}

export interface Request {
  readonly timeoutMs: number | undefined
  /** Returns whether that server has now answered in full. */
  onResponse(type: number, response: Response, member: string): boolean
  /** Called once, with the number of servers that had not answered at the timeout. */
  onEnd(missing: number): void
}

interface Pending {
  readonly request: Request
  readonly waiting: Set<string>
  /** Those of `waiting` that have not reported whether they run a server. They do not count as missing. */
  readonly optional: Set<string>
  timer: NodeJS.Timeout
  optionalTimer?: NodeJS.Timeout
}

export class Requests {
  readonly #onIdle: () => void
  /** Key: a request's ID. Bound: the service's own calls, each until its timeout. */
  readonly #pending = new Map<string, Pending>()

  constructor(onIdle: () => void) {
    this.#onIdle = onIdle
  }

  get isIdle(): boolean {
    return this.#pending.size === 0
  }

  /** Returns the request's ID, or undefined if it has nobody to wait for. */
  add(request: Request, servers: readonly string[], possible: readonly string[] = []): string | undefined {
    const { timeoutMs = 0 } = request
    const optional = timeoutMs < SHORTEST_OPTIONAL_MS ? [] : possible
    if (servers.length + optional.length === 0) return undefined
    const id = randomBytes(8).toString('hex')
    const dueAt = performance.now() + timeoutMs
    const end = (): void => this.#end(id, pending)
    const timer = setTimeout(() => {
      const lateMs = performance.now() - dueAt
      // After a stall the responses are still unread.
      if (lateMs >= STALL_MS) pending.timer = setTimeout(end, Math.min(lateMs, timeoutMs))
      else end()
    }, timeoutMs)
    const pending: Pending = {
      request,
      waiting: new Set([...servers, ...optional]),
      optional: new Set(optional),
      timer,
    }
    // The wait for them must end before Socket.IO's own timer for acknowledgements, unless a stall has hidden their reports.
    const lastMs = timeoutMs / 10
    const giveUp = (): void => {
      const lateMs = performance.now() - (dueAt - lastMs)
      if (lateMs >= Math.min(STALL_MS, lastMs)) return
      for (const member of pending.optional) this.#stopWaiting(id, pending, member)
    }
    if (optional.length > 0) pending.optionalTimer = setTimeout(giveUp, timeoutMs - lastMs)
    this.#pending.set(id, pending)
    return id
  }

  onResponse(type: number, response: Response, member: string): void {
    const pending = this.#pending.get(response.requestId)
    if (pending?.waiting.has(member) !== true) return
    pending.optional.delete(member)
    if (pending.request.onResponse(type, response, member)) this.#stopWaiting(response.requestId, pending, member)
  }

  /** That member runs a server, so it gets the requests that were held for it. */
  require(member: string): void {
    for (const { optional } of this.#pending.values()) optional.delete(member)
  }

  onRemoved(member: string): void {
    for (const [id, pending] of [...this.#pending]) this.#stopWaiting(id, pending, member)
  }

  #stopWaiting(id: string, pending: Pending, member: string): void {
    if (pending.waiting.delete(member) && pending.waiting.size === 0) this.#end(id, pending)
  }

  #end(id: string, { request, waiting, optional, timer, optionalTimer }: Pending): void {
    clearTimeout(timer)
    clearTimeout(optionalTimer)
    this.#pending.delete(id)
    // The service's callback may throw or make another request, so it runs apart from the bookkeeping.
    queueMicrotask(() => request.onEnd(waiting.difference(optional).size))
    if (this.isIdle) this.#onIdle()
  }
}

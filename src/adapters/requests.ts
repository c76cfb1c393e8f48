/** One namespace's pending requests. Each waits for the servers that it began with, until they answer or are gone. */
import { randomBytes } from 'node:crypto'

/** A timer that is this late shows a stall of this process. */
const STALL_MS = 100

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
  /** Those of `waiting` that may never answer, because they may run no server. They do not count as missing. */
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

  /** Returns the request's ID. It waits for the `optional` members until {@link dropOptional}, or nearly its timeout. */
  add(request: Request, servers: readonly string[], optional: readonly string[] = []): string {
    const id = randomBytes(8).toString('hex')
    const { timeoutMs = 0 } = request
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
    // A stall prolongs the wait for them, but not Socket.IO's own timer for acknowledgements.
    const lastMs = timeoutMs / 10
    const giveUp = (): void => {
      const lateMs = performance.now() - (dueAt - lastMs)
      if (lateMs < Math.min(STALL_MS, lastMs)) this.dropOptional(id)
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

  /** The member has answered an announcement, so it also gets the requests that followed that. */
  onAnswered(member: string): void {
    for (const { optional } of this.#pending.values()) optional.delete(member)
  }

  /** Concerns one request, or all. */
  dropOptional(only?: string): void {
    for (const [id, pending] of [...this.#pending]) {
      if (only !== undefined && id !== only) continue
      for (const member of pending.optional) this.#stopWaiting(id, pending, member)
    }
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
    queueMicrotask(() => request.onEnd([...waiting].filter((member) => !optional.has(member)).length))
    if (this.isIdle) this.#onIdle()
  }
}

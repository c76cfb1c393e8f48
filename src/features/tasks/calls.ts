/**
 * `call()`: a method that reaches the task of a key. A host that cannot serve it turns it away before any handler has
 * seen it. Only then, or if it was never sent, does the caller try again.
 */
import { printed } from '../../input/checks.ts'
import { withCaller } from '../../cluster/client/caller.ts'
import type { Entry } from '../../cluster/drain/work.ts'
import { Pending } from '../../cluster/client/pending.ts'
import { type CallContext, type CallOptions, type Method, RollcallError } from '../../index.ts'
import { isBytes } from '../../input/realm.ts'
import type { TasksClient, TasksContext } from './transport/client.ts'
import { CALL_TIMEOUT_MS, POLL_TIMEOUT_MS } from '../shared/call-timeouts.ts'
import { decodeCallPayload, encodeCallPayload } from '../shared/payload/values.ts'
import { closedError } from './arguments.ts'
import { idOf } from './keys.ts'
import type { Supervisor } from './supervisor.ts'

const FIRST_PAUSE_MS = 5
const LONGEST_PAUSE_MS = 250

/** Where to call a key. `unset`: no host has set it. `unknown`: this member has yet to hear from enough hosts. */
export type Place =
  | { readonly type: 'host' | 'old-host'; readonly name: string }
  | { readonly type: 'unset' | 'unknown' }

/** What the calls see of the tasks of one name. */
export interface Directory {
  locate(key: string): Place
  supervisorOf(key: string): Supervisor | undefined
}

/** The data is encoded on its own, so that each attempt sends what the caller passed. */
type Request = readonly [key: string, data: Uint8Array]
/** Why a host has turned a call away, and which host may have the key. */
type Refusal = readonly [reason: string, next?: string]
type Reply = Uint8Array | Refusal

const REASONS = new Map([
  ['absent', 'it has not started on'],
  ['paused', 'it has failed, and waits for its restart on'],
  ['stopping', 'it is still stopping on'],
  ['no-handler', 'it has not called handle() on'],
  ['away', 'its host is leaving, suspected or hidden:'],
])

/** It is open work, so that a member that leaves can still make its next attempt. */
class Call implements Entry {
  readonly name: string
  readonly request: Request
  readonly signal: AbortSignal | undefined
  readonly timeoutMs: number
  readonly until: number
  /** Undefined if it may be a long poll. */
  readonly awaited: Entry['ticket']
  /** The first of the latest attempt. */
  host: string | undefined
  /** Why that attempt has not reached the task. */
  problem = 'this member knows of too few hosts'
  pause: Pending<void> | undefined

  constructor(
    name: string,
    request: Request,
    { signal, timeoutMs }: CallOptions,
    { surroundings, drain }: TasksContext,
  ) {
    this.name = name
    this.request = request
    this.signal = signal
    this.timeoutMs = timeoutMs ?? CALL_TIMEOUT_MS
    this.until = surroundings.now() + this.timeoutMs
    this.awaited = (timeoutMs ?? 0) < POLL_TIMEOUT_MS ? drain.ticketOfCall() : undefined
  }

  /** A leave does not wait for a host that may never come. */
  get ticket(): Entry['ticket'] {
    return this.host === undefined ? undefined : this.awaited
  }

  end(): void {
    this.pause?.resolve()
  }
}

export class Calls {
  readonly #client: TasksClient
  readonly #directories: ReadonlyMap<string, Directory>
  /** Key of both: name. Bound: the open names. */
  readonly #methods = new Map<string, Method<Request, Reply>>()
  /** How to stop serving. */
  readonly #served = new Map<string, () => void>()

  constructor(client: TasksClient, directories: ReadonlyMap<string, Directory>) {
    this.#client = client
    this.#directories = directories
  }

  serve(name: string): void {
    this.#served.getOrInsertComputed(name, () =>
      this.#methodOf(name).handle((request, context) => this.#handle(name, request, context)),
    )
  }

  /** The name is no longer in use. */
  forget(name: string): void {
    this.#served.get(name)?.()
    this.#served.delete(name)
    this.#methods.delete(name)
  }

  /** `check` gives the user's arguments, or throws. */
  async call(name: string, data: unknown, check: () => CallOptions & { readonly key: string }): Promise<unknown> {
    const { context } = this.#client
    let signal: AbortSignal | undefined
    let call: Call | undefined
    try {
      const options = check()
      signal = options.signal
      call = new Call(name, [options.key, encodeCallPayload(data)], options, context)
      return valueOf(await this.#reach(call), true)
    } catch (error) {
      // The method says so itself of each attempt that it has made.
      if (error instanceof RollcallError && error !== signal?.reason && error.mayHaveRun === undefined)
        Reflect.set(error, 'mayHaveRun', false)
      throw withCaller(error, signal)
    } finally {
      if (call !== undefined) context.drain.work.delete(call)
    }
  }

  async #reach(call: Call): Promise<Uint8Array> {
    const { surroundings, drain } = this.#client.context
    const { timeoutMs, until } = call
    // An attempt with hardly any time would only end as uncertain.
    const lastAttemptAt = until - Math.min(timeoutMs / 10, LONGEST_PAUSE_MS)
    for (let pauseMs = FIRST_PAUSE_MS; ; pauseMs = Math.min(2 * pauseMs, LONGEST_PAUSE_MS)) {
      call.host = this.#locate(call)
      drain.work.add(call)
      const reply = await this.#follow(call)
      if (reply !== undefined) return reply
      const now = surroundings.now()
      await this.#pause(call, now + pauseMs < lastAttemptAt ? pauseMs : Math.max(0, until - now))
      if (surroundings.now() < lastAttemptAt) continue
      const message = `${taskOf(call)} was not reached within ${timeoutMs} ms: ${call.problem}`
      throw new RollcallError('ROLLCALL_TIMEOUT', message)
    }
  }

  #locate(call: Call): string | undefined {
    const { name, request, signal } = call
    const directory = this.#directories.get(name)
    signal?.throwIfAborted()
    this.#client.context.lifecycle.checkCanSend('request', 'call')
    if (directory === undefined) throw closedError(name)
    const place = directory.locate(request[0])
    switch (place.type) {
      case 'host':
        return place.name
      case 'unknown':
        return undefined
      case 'unset':
        throw new RollcallError(
          'ROLLCALL_NO_MEMBER',
          `no host has set the key of ${taskOf(call)}; set() it first, or call again once a host that sets it is back`,
        )
      case 'old-host':
        throw oldHostError(call, place.name)
    }
  }

  /** Tries its host, and then those that each names. */
  async #follow(call: Call): Promise<Uint8Array | undefined> {
    const asked = new Set<string>()
    for (let { host } = call; host !== undefined && !asked.has(host);) {
      const reply: Reply = await this.#attempt(call, host)
      if (isBytes(reply)) return reply
      asked.add(host)
      call.problem = `${REASONS.get(reply[0]) ?? 'it was turned away by'} ${JSON.stringify(host)}`
      host = reply[1]
    }
    return undefined
  }

  async #attempt({ name, request, signal, until, awaited }: Call, host: string): Promise<Reply> {
    const { view, surroundings } = this.#client.context
    const member = view.current(host)
    // A host that is about to go would leave the outcome unknown.
    if (member?.state !== 'alive' || member.leaving === true) return ['away']
    try {
      const timeoutMs = Math.max(0, Math.round(until - surroundings.now()))
      const options = { timeoutMs, signal, isNoPoll: awaited !== undefined }
      return await this.#methodOf(name).call(host, request, options)
    } catch (error) {
      if (!(error instanceof RollcallError) || error.mayHaveRun !== false || signal?.aborted === true) throw error
      if (error.code === 'ROLLCALL_NO_MEMBER') return ['away']
      if (error.remote?.reason === 'no-handler') return ['absent']
      throw error
    }
  }

  /** The call holds its memory meanwhile, as an open request does. */
  async #pause(call: Call, ms: number): Promise<void> {
    const { surroundings, view, lifecycle } = this.#client.context
    // A closed member has no timers.
    lifecycle.checkCanSend('request', 'call')
    const release = this.#client.direct.reserve(call.host ?? view.self.name, call.request[1])
    const pause = (call.pause = new Pending<void>(surroundings, { signal: call.signal, unref: false }))
    const timer = surroundings.timer(ms, () => pause.resolve(), { unref: false })
    await pause.promise.finally(() => {
      timer.cancel()
      release()
    })
  }

  #handle(name: string, [key, data]: Request, context: CallContext): Reply | Promise<Reply> {
    const directory = this.#directories.get(name) as Directory
    const supervisor = directory.supervisorOf(key)
    if (supervisor === undefined) {
      const place = directory.locate(key)
      return place.type === 'host' ? ['absent', place.name] : ['absent']
    }
    const { run } = supervisor
    if (run === undefined) return ['paused']
    if (run.isClosed) return ['stopping']
    return run.handler === undefined ? ['no-handler'] : run.serve(valueOf(data, false), context)
  }

  #methodOf(name: string): Method<Request, Reply> {
    return this.#methods.getOrInsertComputed(name, () => {
      const method = `rollcall/tasks/${/^[\w.:/-]{1,49}$/.test(name) ? name : idOf('', name)}`
      return this.#client.direct.method(method, { read: readRequest, readReply }, (checked) => checked as CallOptions)
    })
  }
}

function readRequest(raw: unknown): Request {
  if (Array.isArray(raw) && typeof raw[0] === 'string' && isBytes(raw[1])) return [raw[0], raw[1]]
  throw new TypeError('this is the method of tasks; use their call()')
}

function readReply(raw: unknown): Reply {
  if (isBytes(raw)) return raw
  if (Array.isArray(raw) && raw.length > 0 && raw.every((each) => typeof each === 'string'))
    return raw as unknown as Refusal
  throw new TypeError('it is no reply of a task')
}

function valueOf(bytes: Uint8Array, isReply: boolean): unknown {
  const decoded = decodeCallPayload(bytes)
  if (decoded.ok) return decoded.value
  const error = new RollcallError('ROLLCALL_MESSAGE', `the ${isReply ? 'reply' : 'data'} of the call is malformed`)
  throw Object.assign(error, { mayHaveRun: isReply })
}

function oldHostError(call: Call, host: string): RollcallError {
  const message = 'it runs rollcall 0.20, whose tasks take no calls'
  const problem = `${taskOf(call)} is on ${JSON.stringify(host)}, but ${message}`
  const error = new RollcallError('ROLLCALL_REMOTE', `${problem}; upgrade all hosts before you use call()`)
  return Object.assign(error, { remote: { reason: 'no-handler', message, code: undefined } })
}

function taskOf({ name, request }: Call): string {
  return `the task ${printed(request[0])} of ${JSON.stringify(name)}`
}

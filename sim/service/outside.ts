/**
 * What the code of services does outside the virtual world, and which service did it.
 *
 * Everything that a service does, at once or after any number of awaits, is attributed to it ({@link runAs}). So while runs with
 * services are in progress, three kinds of mistakes fail the run with the name of the host:
 * - It uses something that no seed repeats: real timers, sockets, files, processes, clocks or randomness ({@link watchOutside}).
 *   Other synchronous calls are not detected, such as reading a file: a run that depends on one may have another trace hash each
 *   time.
 * - It throws something, or has a promise reject, that nobody handles ({@link watchUncaught}).
 * - It makes promises without end, so that nothing else can run: then the program ends.
 *
 * Simulations without services pay nothing for it.
 */
import { type AsyncHook, AsyncLocalStorage, AsyncResource, createHook } from 'node:async_hooks'
import crypto from 'node:crypto'
import { writeSync } from 'node:fs'
import { syncBuiltinESMExports } from 'node:module'
import { runInThisContext } from 'node:vm'
import workerThreads from 'node:worker_threads'
import { entersContext, makesContext } from '../kernel/settle.ts'
import { apiWatchers } from './api-watch.ts'
import { checked, type Escape, PROCESSES_AND_THREADS, WEB_CRYPTO } from './escapes.ts'
import { type Entry, isCalledByNode } from './guard/caller.ts'
import { simulatesNode } from './node.ts'
import { hasWarned, NEED_NODE_SIMULATION, NOT_SIMULATED, warnOf } from './warnings.ts'

/** To whom code is attributed: a service in one life of its process. */
export interface CodeOwner {
  /** The name of its host. */
  readonly name: string
  /** What answers Node's own functions for this code, if `rollcall/sim/node` is loaded: then it may use them. */
  readonly node: object | undefined
  /** It used something that the simulator does not control. */
  outside(what: string, cause: Error): void
  /** It threw something that nobody caught, or `promise` rejected without a handler. `origin` defaults to `uncaughtException`. */
  uncaught(cause: unknown, origin?: NodeJS.UncaughtExceptionOrigin, promise?: Promise<unknown>): void
  /** It made `made` promises and the like without pause, so that nothing else can run. Must call {@link endProgram}. */
  endless(made: number, cause: Error): never
}

/** A handler of the test that a run calls, and all that it does later: attributed to no service. */
const HANDLER = 'handler'

/** The type of the resources of {@link nestedRunnerHere}, which are not the service's doing. */
const CONTEXT_COPY = 'SIMULATEDCONTEXT'

const owners = new AsyncLocalStorage<CodeOwner | typeof HANDLER | undefined>()

/** Whose code runs now; undefined if it is that of the test. */
export function presentOwner(): CodeOwner | undefined {
  const owner = owners.getStore()
  return owner === HANDLER ? undefined : owner
}

/** By promise: the service that made it, for promises that reject and that nobody handles. */
const ownersOfPromises = new WeakMap<object, CodeOwner>()

/** How many resources and promises services have made since one was last called. */
let made = 0

let onCall: ((host: string | undefined) => void) | undefined

/** Tells whose code is called from now on, and when no run with services is in progress any more. */
export function tellCalls(by: (host: string | undefined) => void): void {
  onCall = by
}

/** Runs `then`, and attributes to this service all that it does, now and later. */
export function runAs<Answer>(owner: CodeOwner, then: () => Answer): Answer {
  made = 0
  onCall?.(owner.name)
  return owners.run(owner, then)
}

/** Gives what does the same as {@link runAs}, each time in the async context of now: see {@link inThisContext}. */
export function runnerHere(owner: CodeOwner): (then: () => void) => void {
  const context = owners.run(owner, () => new AsyncResource('SIMULATED'))
  return (then) => {
    made = 0
    onCall?.(owner.name)
    entersContext()
    context.runInAsyncScope(then)
  }
}

/**
 * Like {@link runnerHere}, for use within a call of the service, whose count of promises goes on. Each action gets a copy of the
 * context, as in src/net/context.ts.
 */
export function nestedRunnerHere(owner: CodeOwner): (then: () => void) => void {
  const newResource = (): AsyncResource => new AsyncResource(CONTEXT_COPY)
  const context = owners.run(owner, newResource)
  return (then) => {
    entersContext()
    makesContext()
    const copy = context.runInAsyncScope(newResource)
    entersContext()
    copy.runInAsyncScope(then)
  }
}

/** Runs a handler of the test. What it does is attributed to no service, even if one has caused the call. */
export function runHandler<Answer>(then: () => Answer): Answer {
  return owners.run(HANDLER, then)
}

/** Runs code of the simulator as the test's own, even if the test calls it from within `sim.call()`. */
export function runAsTest<Answer>(then: () => Answer): Answer {
  return presentOwner() === undefined ? then() : owners.run(undefined, then)
}

/** Whether this code belongs to a handler of the test: then a run is under way, and lets time pass. */
export function isInHandler(): boolean {
  return owners.getStore() === HANDLER
}

/**
 * The same function, to be called later in the async context of now: what an `AsyncLocalStorage` holds here it holds there too, as
 * with the callbacks of Node's timers. `AsyncResource.bind` does the same, but takes 13 µs on Node 20, and this 0.2.
 */
export function inThisContext(then: () => void): () => void {
  const context = new AsyncResource('SIMULATED')
  return () => context.runInAsyncScope(then)
}

/** Runs code that the test calls on a service, between two runs as within one. */
export function runWatchedAs<Answer>(owner: CodeOwner, then: () => Answer): Answer {
  const stop = watchOutside()
  try {
    return runAs(owner, then)
  } finally {
    stop()
  }
}

/**
 * A service as the test sees it: its methods do the same, and what they do is attributed to the service. Anything but an object with
 * methods, or a function, is returned as it is.
 *
 * The target of the proxy is an empty object, since a frozen target would have to show its own methods. Methods are called on the
 * service itself, which may have private fields.
 */
export function attributed<S>(service: S, owner: CodeOwner): S {
  if (typeof service === 'function') return attributedFunction(service as Callable, owner, (self) => self) as S
  if (typeof service !== 'object' || service === null || Array.isArray(service)) return service
  /** By method: what the test gets in its place, each time the same. */
  const methods = new WeakMap<object, unknown>()
  const seen: object = new Proxy({}, {
    get: (_, key) => {
      const value: unknown = runAs(owner, () => Reflect.get(service, key, service) as unknown)
      if (typeof value !== 'function' || key === 'constructor') return value
      const method = methods.get(value) ?? attributedFunction(value as Callable, owner, (self) => (self === seen ? service : self))
      methods.set(value, method)
      return method
    },
    set: (_, key, value) => Reflect.set(service, key, value, service),
    has: (_, key) => Reflect.has(service, key),
    deleteProperty: (_, key) => Reflect.deleteProperty(service, key),
    ownKeys: () => Reflect.ownKeys(service),
    getOwnPropertyDescriptor: (_, key) => {
      const property = Reflect.getOwnPropertyDescriptor(service, key)
      return property && { ...property, configurable: true }
    },
    getPrototypeOf: () => Reflect.getPrototypeOf(service),
  })
  return seen as S
}

/** `selfOf` gives the `this` with which it is called. */
function attributedFunction(original: Callable, owner: CodeOwner, selfOf: (self: unknown) => unknown): Callable {
  return new Proxy(original, { apply: (_, self, given) => runWatchedAs(owner, () => Reflect.apply(original, selfOf(self), given)) })
}

/** The most promises, microtasks and ticks that services may make between two events. */
const MOST_IN_ONE_TURN = 1_000_000

const RANDOM_BYTES = 'real random bytes'

/** By the type that Node gives to a resource: what a service that makes one has used. */
const OUTSIDE: ReadonlyMap<string, string> = new Map(Object.entries({
  'a real timer': ['Timeout', 'Immediate'],
  'a real file': ['FSREQCALLBACK', 'FSREQPROMISE', 'FILEHANDLE', 'DIRHANDLE', 'FSEVENTWRAP', 'STATWATCHER'],
  'real DNS': ['GETADDRINFOREQWRAP', 'GETNAMEINFOREQWRAP', 'QUERYWRAP', 'DNSCHANNEL'],
  'a real UDP socket': ['UDPWRAP', 'UDPSENDWRAP'],
  'a real TCP socket': ['TCPWRAP', 'TCPSERVERWRAP', 'TCPCONNECTWRAP', 'TLSWRAP'],
  'real HTTP': ['HTTPCLIENTREQUEST', 'HTTPINCOMINGMESSAGE', 'HTTP2SESSION'],
  'a real pipe': ['PIPEWRAP', 'PIPESERVERWRAP', 'PIPECONNECTWRAP'],
  'a real terminal': ['TTYWRAP'],
  'a real process': ['PROCESSWRAP', 'SIGNALWRAP'],
  'a real thread': ['WORKER', 'MESSAGEPORT'],
  [RANDOM_BYTES]: ['RANDOMBYTESREQUEST'],
  'compression outside the run': ['ZLIB'],
  'cryptography outside the run': ['PBKDF2REQUEST', 'SCRYPTREQUEST', 'DERIVEBITSREQUEST', 'HASHREQUEST', 'SIGNREQUEST', 'VERIFYREQUEST',
    'CIPHERREQUEST', 'KEYGENREQUEST', 'KEYPAIRGENREQUEST', 'SECRETKEYGENREQUEST', 'KEYEXPORTREQUEST', 'RANDOMPRIMEREQUEST', 'CHECKPRIMEREQUEST'],
} satisfies Record<string, readonly string[]>).flatMap(([what, types]) => types.map((type) => [type, what] as const)))

/** Of these, what belongs to connections and streams that are simulated, if Node's functions are answered. */
const ANSWERED: ReadonlySet<string> = new Set(['HTTPCLIENTREQUEST', 'HTTPINCOMINGMESSAGE', 'TCPCONNECTWRAP', 'ZLIB'])

/**
 * Frames of Node under which a resource is harmless: Node prints, copies or computes, and is done before it returns; or it goes
 * on after an uncaught error that a listener has handled. A function called as a method has its other name behind its own, as in
 * `syncBufferWrapper [as gzipSync]`.
 */
const HARMLESS = /node:internal\/(?:console\/|structured_clone)|(?<!a)[sS]ync\w*\]? \(node:(?:zlib|internal\/crypto)|at process\.\S+ \(node:internal\/process\/execution/

/** Node's own WebSocket fills a pool of masks with real random bytes. They are replaced on the wire, so they never reach the run. */
const WEBSOCKET_MASKS = /generateMask \(node:internal\/deps\/undici/

/** How many frames are searched: under a test runner, printing may be many frames deep. */
const FRAMES = 60

/** Watches in progress in this process. */
let outsideWatches = 0
let hook: AsyncHook | undefined
let stopReadings: (() => void) | undefined

let checkWatch: (() => void) | undefined

/** From now on `check` is called before services run, and may throw. */
export function checkBeforeRuns(check: (() => void) | undefined): void {
  checkWatch = check
}

/** Tells services what they use outside the virtual world, until the function that it returns is called. */
export function watchOutside(): () => void {
  if (outsideWatches === 0) checkWatch?.()
  hook ??= createHook({ init: (_, type, __, resource) => noticed(type, resource) })
  if (outsideWatches++ === 0) {
    hook.enable()
    stopReadings = watchReadings((what) => {
      if (presentOwner()?.node === undefined) void used(what, what)
    }, guarded)
  }
  return () => {
    if (--outsideWatches > 0) return
    onCall?.(undefined)
    hook?.disable()
    stopReadings?.()
  }
}

/** Jobs that are done when the call returns, unless Node has given them a callback by then: `sign` and `verify` have no other name. */
const MAY_GO_ON: ReadonlySet<string> = new Set(['SIGNREQUEST', 'VERIFYREQUEST'])

function noticed(type: string, resource: object): void {
  const owner = presentOwner()
  if (owner === undefined || type === CONTEXT_COPY) return
  if (++made > MOST_IN_ONE_TURN) owner.endless(made, errorHere('what it does'))
  if (type === 'PROMISE') {
    ownersOfPromises.set(resource, owner)
    return
  }
  const what = OUTSIDE.get(type)
  if (what === undefined || (owner.node !== undefined && ANSWERED.has(type))) return
  const message = `${what} (${type})`
  if (!MAY_GO_ON.has(type)) {
    const fails = used(what, message)
    // The run has failed, and a test runner would wait for an interval for ever.
    if (fails && type === 'Timeout') void Promise.resolve().then(() => clearTimeout(resource as NodeJS.Timeout))
    // A hook must not throw, so `new net.Socket({ fd })` is stopped at its next step, before it takes over a real descriptor.
    if (fails && 'open' in resource) {
      resource.open = (): never => {
        throw errorHere(message)
      }
    }
    return
  }
  const cause = errorHere(message)
  void Promise.resolve().then(() => {
    if ('ondone' in resource && resource.ondone !== undefined) owner.outside(what, cause)
  })
}

/** The same microtask, except that an error it throws is reported to its owner. */
function guarded(then: () => unknown): () => unknown {
  const owner = presentOwner()
  if (owner === undefined) return then
  return () => {
    try {
      then()
    } catch (cause) {
      owner.uncaught(cause, 'uncaughtException')
    }
  }
}

/** Returns whether that fails the run. */
function used(what: string, message: string): boolean {
  const owner = presentOwner()
  if (owner === undefined) return false
  const cause = errorHere(message)
  const fails = !(what === RANDOM_BYTES ? WEBSOCKET_MASKS : HARMLESS).test(cause.stack ?? '')
  if (fails) owner.outside(what, cause)
  return fails
}

/** By the file of Node that sets a real timer: the API that the user called. */
const TIMER_USERS: Readonly<Record<string, string>> = {
  'util/debounce': 'util.debounce',
  'util/throttle': 'util.throttle',
  'streams/fast-utf8-stream': 'fs.Utf8Stream',
  'readline/emitKeypressEvents': 'readline.emitKeypressEvents',
}

/** Names the API if this is the stack of a timer that Node set with its own, unpatched functions. */
export function timerUserIn(stack: string = ''): string | undefined {
  return TIMER_USERS[/\(node:timers:.*\n.*node:internal\/([\w/-]+)/.exec(stack)?.[1] ?? '']
}

/** Warns of an escape that does not fail the run, if a host's code is running. `entry` is the API, if Node may have called it. */
export function warnOutside(api: string, problem: string, entry?: Entry): void {
  const owner = presentOwner()
  if (owner === undefined || hasWarned(api) || (entry !== undefined && isCalledByNode(entry))) return
  runHandler(() => warnOf(owner.name, api, problem))
}

let watchers: ReturnType<typeof apiWatchers> | undefined

/** For services without `rollcall/sim/node`, which has watchers of its own. Returns the functions that undo it. */
function watchApis(): (() => void)[] {
  if (simulatesNode()) return []
  watchers ??= apiWatchers(globalThis, [...NEED_NODE_SIMULATION, ...NOT_SIMULATED], warnOutside)
  return watchers.map((start) => start())
}

/** With all frames that there are, as the line of the service may be far below. */
export function errorHere(message: string): Error {
  const limit = Error.stackTraceLimit
  Error.stackTraceLimit = FRAMES
  try {
    return new Error(message)
  } finally {
    Error.stackTraceLimit = limit
  }
}

/** A call that is over when it returns, and makes no resource that `async_hooks` could announce. As a noun phrase for messages. */
type Reading = 'a real clock' | 'real random numbers' | 'real random bytes'

/** Called before each reading, by whatever code. */
type OnReading = (what: Reading) => void

/** Called with each microtask, whatever code queues it. The function that it returns runs instead. */
type ReplaceMicrotask = (then: () => unknown) => () => unknown

interface Place {
  readonly holder: object
  readonly name: string
  readonly what: Reading
}

const PLACES: readonly Place[] = [
  ...places(globalThis.Math, 'real random numbers', 'random'),
  ...places(globalThis.Date, 'a real clock', 'now'),
  ...places(prototypeOf(globalThis.performance), 'a real clock', 'now'),
  ...places(globalThis.process, 'a real clock', 'hrtime', 'uptime'),
  ...places(globalThis.process.hrtime, 'a real clock', 'bigint'),
  ...places(crypto, 'real random bytes', 'randomBytes', 'randomFill', 'randomFillSync', 'randomInt', 'randomUUID', 'generateKeySync', 'generateKeyPairSync'),
  ...places(prototypeOf(globalThis.crypto), 'real random bytes', 'getRandomValues', 'randomUUID'),
]

/**
 * Detects when a real clock or real randomness is read, until the function that it returns is called: meanwhile these functions
 * are replaced by ones that report the call and then do the same. `queueMicrotask` is replaced too: before Node 24, an error
 * thrown by a microtask does not tell who queued it.
 *
 * Code that took a reference to one of these functions before the watch began keeps the original and is not seen. After the
 * watch a function is put back only if its replacement is still in place: by then a test runner's fake timers may be there.
 */
function watchReadings(onReading: OnReading, replaceMicrotask: ReplaceMicrotask): () => void {
  const undo = [...PLACES.map((place) => replace(place, onReading)), ...replaceDate(onReading), replaceMicrotasks(replaceMicrotask)]
  undo.push(...[...PROCESSES_AND_THREADS, WEB_CRYPTO].flatMap(refuseEscape), ...watchApis())
  // Hosts are main threads even in a swarm's worker. A named import has one value for all code, so this cannot depend on the caller.
  undo.push(put(workerThreads, 'isMainThread', true), put(workerThreads, 'threadId', 0))
  // Named imports of Node's modules are copies, which this brings up to date.
  syncBuiltinESMExports()
  return () => {
    for (const putBack of undo.reverse()) putBack()
    syncBuiltinESMExports()
  }
}

/** For services without `rollcall/sim/node`, which has patches of its own. Returns the functions that undo it. */
function refuseEscape([holder, names, what]: Escape): (() => void)[] {
  const check = (): void => {
    const owner = presentOwner()
    if (owner === undefined || owner.node !== undefined) return
    const cause = errorHere(what)
    owner.outside(what, cause)
    throw cause
  }
  return names.filter((name) => name in holder).map((name) => put(holder, name, checked(Reflect.get(holder, name) as object, check)))
}

type Callable = (...given: readonly unknown[]) => unknown

/** A proxy, so that the replacement has all properties of the function: its name, and functions such as `hrtime.bigint`. */
function replace({ holder, name, what }: Place, onReading: OnReading): () => void {
  const original: unknown = Reflect.get(holder, name)
  if (typeof original !== 'function') return () => {}
  return put(holder, name, new Proxy(original as Callable, {
    apply: (target, self, given) => {
      onReading(what)
      return Reflect.apply(target, self, given)
    },
  }))
}

/** `new Date()` and `Date()` read the clock; `new Date(...)` with arguments only computes. The results are ordinary dates. */
function replaceDate(onReading: OnReading): (() => void)[] {
  const present = globalThis.Date
  const replacement: typeof globalThis.Date = new Proxy(present, {
    apply: (target) => {
      onReading('a real clock')
      return Reflect.apply(target, undefined, [])
    },
    construct: (target, given, maker) => {
      if (given.length === 0) onReading('a real clock')
      return Reflect.construct(target, given, maker === replacement ? target : maker) as object
    },
  })
  return [put(present.prototype, 'constructor', replacement), put(globalThis, 'Date', replacement)]
}

function replaceMicrotasks(replaceMicrotask: ReplaceMicrotask): () => void {
  const replacement = new Proxy(globalThis.queueMicrotask, {
    apply: (target, self, [then]: [(() => unknown) | undefined]) => {
      Reflect.apply(target, self, [typeof then === 'function' ? replaceMicrotask(then) : then])
    },
  })
  return put(globalThis, 'queueMicrotask', replacement)
}

function put(holder: object, name: string, replacement: unknown): () => void {
  const before = Object.getOwnPropertyDescriptor(holder, name)
  Object.defineProperty(holder, name, { configurable: true, enumerable: false, writable: true, ...before, value: replacement })
  return () => {
    if (Reflect.get(holder, name) === replacement) Object.defineProperty(holder, name, before ?? {})
  }
}

function prototypeOf(instance: object): object {
  return Object.getPrototypeOf(instance) as object
}

function places(holder: object, what: Reading, ...names: readonly string[]): Place[] {
  return names.map((name) => ({ holder, name, what }))
}

/** Under Jest, `process` is a copy on which Node emits nothing. */
const mainProcess = runInThisContext('process') as NodeJS.Process
const testProcess = process

const PROCESS_EVENTS = ['unhandledRejection', 'uncaughtException'] as const

type ProcessListener = (reason: unknown, detail: unknown) => void

/** Watches for uncaught errors in progress in this process. */
let uncaughtWatches = 0
/** The watches that asked for errors without a known owner. */
const strays = new Set<{ readonly report: (cause: unknown) => void }>()
/** By event: the listeners from before the first watch. */
const replacedListeners = new Map<string, readonly ProcessListener[]>()

/**
 * Reports unhandled rejections and uncaught errors to the service that caused them, until the function that it returns is called.
 * They would end a Node process, or fail the test run; those of a simulated service end the simulated run instead.
 *
 * Not each has a known owner: a promise may have been made before the watch began, or by code outside any service. `stray` is
 * called with those. Such an error fails all runs in progress, because it may have broken any of them.
 */
export function watchUncaught(stray?: (cause: unknown) => void): () => void {
  const watch = stray === undefined ? undefined : { report: stray }
  if (watch !== undefined) strays.add(watch)
  if (uncaughtWatches++ === 0) {
    for (const event of PROCESS_EVENTS) {
      replacedListeners.set(event, mainProcess.listeners(event as 'uncaughtException') as ProcessListener[])
      mainProcess.removeAllListeners(event)
    }
    mainProcess.on('unhandledRejection', rejected)
    mainProcess.on('uncaughtException', thrown)
  }
  return () => {
    if (watch !== undefined) strays.delete(watch)
    if (--uncaughtWatches > 0) return
    mainProcess.off('unhandledRejection', rejected)
    mainProcess.off('uncaughtException', thrown)
    for (const event of PROCESS_EVENTS) for (const listener of replacedListeners.get(event) ?? []) mainProcess.on(event, listener)
    replacedListeners.clear()
  }
}

/** A promise made between two runs has no recorded owner; then Node's async context may name its maker. */
function rejected(reason: unknown, promise: Promise<unknown>): void {
  pass('unhandledRejection', ownersOfPromises.get(promise) ?? presentOwner(), reason, promise)
}

/** The async context names the owner of an error from a tick or from a listener of an AbortSignal. For microtasks see {@link guarded}. */
function thrown(cause: unknown, origin: unknown): void {
  // The kernel counts uncaught errors there.
  if (testProcess !== mainProcess) testProcess.emit('uncaughtExceptionMonitor', cause as Error)
  // Other rejections go to `rejected`, so this is that of the entry file. It cannot go on, and no run may report in its place.
  if (origin === 'unhandledRejection' && presentOwner() === undefined) return passOn('uncaughtException', cause, origin)
  pass('uncaughtException', presentOwner(), cause, origin)
}

function pass(event: NodeJS.UncaughtExceptionOrigin, owner: CodeOwner | undefined, reason: unknown, detail: unknown): void {
  if (owner !== undefined) return owner.uncaught(reason, event, event === 'unhandledRejection' ? detail as Promise<unknown> : undefined)
  if (strays.size > 0) {
    for (const { report } of strays) report(reason)
    return
  }
  passOn(event, reason, detail)
}

function passOn(event: NodeJS.UncaughtExceptionOrigin, reason: unknown, detail: unknown): void {
  const listeners = replacedListeners.get(event) ?? []
  // Nobody listened before, so the error ends the process as usual.
  if (listeners.length === 0) throw reason
  for (const listener of listeners) listener.call(mainProcess, reason, detail)
}

const STDERR = 2

/**
 * Prints why, and ends the program: a service that makes promises without end, such as one that retries immediately and for ever,
 * lets nothing else run: no event, no timer, no time limit of a test runner. Nor can an error reach the run.
 */
export function endProgram(why: string): never {
  try {
    runHandler(() => writeSync(STDERR, `${why}\n`))
    // Not as the service's own code, for which `rollcall/sim/node` refuses it.
    return runHandler(() => process.exit(1))
  } finally {
    // Still running: test runners replace process.exit.
    runHandler(() => process.kill(process.pid, 'SIGKILL'))
  }
}

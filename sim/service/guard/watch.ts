/**
 * Fails the run of a service that uses something that no seed repeats: real timers, sockets, files, processes, clocks or randomness.
 * Other synchronous calls are not detected, such as reading a file. Simulations without services pay nothing for it.
 */
import { type AsyncHook, createHook } from 'node:async_hooks'
import crypto from 'node:crypto'
import { syncBuiltinESMExports } from 'node:module'
import workerThreads from 'node:worker_threads'
import { apiWatchers } from '../api-watch.ts'
import { checked, type Escape, PROCESSES_AND_THREADS, WEB_CRYPTO } from '../escapes.ts'
import { simulatesNode } from '../node.ts'
import { CONTEXT_COPY, countResource, presentOwner, tellCallsEnded } from '../owner.ts'
import { ownedMicrotask, recordPromise } from '../uncaught.ts'
import { NEED_NODE_SIMULATION, NOT_SIMULATED } from '../warnings.ts'
import { errorHere } from './caller.ts'
import { warnOutside } from './warn.ts'

/** The most promises, microtasks and ticks that services may make between two events. */
const MOST_IN_ONE_TURN = 1_000_000

const RANDOM_BYTES = 'real random bytes'

/** By the type that Node gives to a resource: what a service that makes one has used. */
const OUTSIDE: ReadonlyMap<string, string> = new Map(
  Object.entries({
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
    'cryptography outside the run': [
      'PBKDF2REQUEST',
      'SCRYPTREQUEST',
      'DERIVEBITSREQUEST',
      'HASHREQUEST',
      'SIGNREQUEST',
      'VERIFYREQUEST',
      'CIPHERREQUEST',
      'KEYGENREQUEST',
      'KEYPAIRGENREQUEST',
      'SECRETKEYGENREQUEST',
      'KEYEXPORTREQUEST',
      'RANDOMPRIMEREQUEST',
      'CHECKPRIMEREQUEST',
    ],
  } satisfies Record<string, readonly string[]>).flatMap(([what, types]) => types.map((type) => [type, what] as const)),
)

/** Of these, what belongs to connections and streams that are simulated, if Node's functions are answered. */
const ANSWERED: ReadonlySet<string> = new Set(['HTTPCLIENTREQUEST', 'HTTPINCOMINGMESSAGE', 'TCPCONNECTWRAP', 'ZLIB'])

/**
 * Frames of Node under which a resource is harmless: Node prints, copies or computes, and is done before it returns; or it goes
 * on after an uncaught error that a listener has handled. A function called as a method has its other name behind its own, as in
 * `syncBufferWrapper [as gzipSync]`.
 */
const HARMLESS =
  /node:internal\/(?:console\/|structured_clone)|(?<!a)[sS]ync\w*\]? \(node:(?:zlib|internal\/crypto)|at process\.\S+ \(node:internal\/process\/execution/

/** Node's own WebSocket fills a pool of masks with real random bytes. They are replaced on the wire, so they never reach the run. */
const WEBSOCKET_MASKS = /generateMask \(node:internal\/deps\/undici/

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
    }, ownedMicrotask)
  }
  return () => {
    if (--outsideWatches > 0) return
    tellCallsEnded()
    hook?.disable()
    stopReadings?.()
  }
}

/** Jobs that are done when the call returns, unless Node has given them a callback by then: `sign` and `verify` have no other name. */
const MAY_GO_ON: ReadonlySet<string> = new Set(['SIGNREQUEST', 'VERIFYREQUEST'])

function noticed(type: string, resource: object): void {
  const owner = presentOwner()
  if (owner === undefined || type === CONTEXT_COPY) return
  const made = countResource()
  if (made > MOST_IN_ONE_TURN) owner.endless(made, errorHere('what it does'))
  if (type === 'PROMISE') {
    recordPromise(resource, owner)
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

/** Returns whether that fails the run. */
function used(what: string, message: string): boolean {
  const owner = presentOwner()
  if (owner === undefined) return false
  const cause = errorHere(message)
  const fails = !(what === RANDOM_BYTES ? WEBSOCKET_MASKS : HARMLESS).test(cause.stack ?? '')
  if (fails) owner.outside(what, cause)
  return fails
}

let watchers: ReturnType<typeof apiWatchers> | undefined

/** For services without `rollcall/sim/node`, which has watchers of its own. Returns the functions that undo it. */
function watchApis(): (() => void)[] {
  if (simulatesNode()) return []
  watchers ??= apiWatchers(globalThis, [...NEED_NODE_SIMULATION, ...NOT_SIMULATED], warnOutside)
  return watchers.map((start) => start())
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
  ...places(
    crypto,
    'real random bytes',
    'randomBytes',
    'randomFill',
    'randomFillSync',
    'randomInt',
    'randomUUID',
    'generateKeySync',
    'generateKeyPairSync',
  ),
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
  const undo = [
    ...PLACES.map((place) => replace(place, onReading)),
    ...replaceDate(onReading),
    replaceMicrotasks(replaceMicrotask),
  ]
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
  return names
    .filter((name) => name in holder)
    .map((name) => put(holder, name, checked(Reflect.get(holder, name) as object, check)))
}

type Callable = (...given: readonly unknown[]) => unknown

/** A proxy, so that the replacement has all properties of the function: its name, and functions such as `hrtime.bigint`. */
function replace({ holder, name, what }: Place, onReading: OnReading): () => void {
  const original: unknown = Reflect.get(holder, name)
  if (typeof original !== 'function') return () => {}
  return put(
    holder,
    name,
    new Proxy(original as Callable, {
      apply: (target, self, given) => {
        onReading(what)
        return Reflect.apply(target, self, given)
      },
    }),
  )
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
  Object.defineProperty(holder, name, {
    configurable: true,
    enumerable: false,
    writable: true,
    ...before,
    value: replacement,
  })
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

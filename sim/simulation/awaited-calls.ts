/** Warns of a test that awaits a member's promise while no run lets time pass, and so would hang without a word. */
import timers from 'node:timers'
import { types } from 'node:util'
import type { Cluster } from '../../src/api/cluster.ts'
import { warnOfTest } from '../kernel/warnings.ts'
import { isPending } from '../service/activity.ts'
import { mainProcess } from '../service/main-process.ts'
import { presentOwner, runHandler } from '../service/owner.ts'

/** In real time. It decides only whether there is a warning. */
const PATIENCE_MS = 2000
const MAX_AWAITED = 100

/** Taken before a test can fake them. */
const { setTimeout, clearTimeout } = timers

/** The methods of a cluster and of its handles that return a promise, or a handle that has such methods. */
const METHODS: readonly (string | symbol)[] = [
  'start',
  'leave',
  'close',
  Symbol.asyncDispose,
  'waitFor',
  'setMetadata',
  'updateMetadata',
  'probe',
  'forget',
  'ask',
  'broadcast',
  'events',
  'settled',
  'askAll',
  'next',
  'method',
  'call',
  'topic',
  'publish',
  'lease',
  'release',
  'pool',
  'run',
  'synced',
]

/** The checks that are due. They share one listener, since Node warns of more than ten. */
const due = new Set<() => void>()

function checkAll(): void {
  for (const check of due) check()
}

export class AwaitedCalls {
  readonly #watched = new WeakSet<object>()
  /** Since the last run, with the name of the host. Bound: the last `MAX_AWAITED`. */
  readonly #awaited: (readonly [promise: Promise<unknown>, host: string])[] = []
  #timer: NodeJS.Timeout | undefined
  #openRuns = 0
  #hasEnded = false

  /** Call it when the test gets hold of a cluster. */
  watch<M>(cluster: Cluster<M> | undefined, host: string): void {
    if (cluster === undefined || !this.#isTestAlone || this.#watched.has(cluster)) return
    this.#watchMethods(cluster, host)
    this.#watchMethods(cluster.presence, host)
    const closed = (): unknown =>
      this.#watchResult(Reflect.get(Object.getPrototypeOf(cluster) as object, 'closed', cluster), host)
    Reflect.defineProperty(cluster, 'closed', { get: closed, configurable: true })
  }

  /** Counts a run until the returned function is called. */
  openRun(): () => void {
    this.#openRuns++
    this.#forget()
    return () => void (this.#openRuns -= 1)
  }

  /** There is no warning after this. */
  end(): void {
    this.#hasEnded = true
    this.#forget()
  }

  get #isTestAlone(): boolean {
    return this.#openRuns === 0 && !this.#hasEnded && presentOwner() === undefined
  }

  /** The object keeps its identity, since the test may compare it with the one that its service has. */
  #watchMethods(handle: object, host: string): void {
    if (this.#watched.has(handle)) return
    this.#watched.add(handle)
    const watchResult = (result: unknown): unknown => this.#watchResult(result, host)
    for (const name of METHODS) {
      if (typeof Reflect.get(handle, name) !== 'function') continue
      // An inherited method is looked up at each call, as the test may spy on the prototype.
      const holder = (
        Object.hasOwn(handle, name) ? { [name]: Reflect.get(handle, name) as unknown } : Object.getPrototypeOf(handle)
      ) as object
      function value(this: unknown, ...given: unknown[]): unknown {
        return watchResult(Reflect.apply(Reflect.get(holder, name) as () => unknown, this, given))
      }
      Reflect.defineProperty(handle, name, { value, writable: true, configurable: true })
    }
  }

  #watchResult(result: unknown, host: string): unknown {
    if (typeof result !== 'object' || result === null || !this.#isTestAlone) return result
    if (types.isPromise(result)) this.#watchPromise(result, host)
    else this.#watchMethods(result, host)
    return result
  }

  /** Both `await` and `then()` read `constructor`. Unlike a subclass or a handler, a getter changes no timing and hides no rejection. */
  #watchPromise(promise: Promise<unknown>, host: string): void {
    const get = (): unknown => {
      if (this.#isTestAlone && isPending(promise)) this.#expectRun(promise, host)
      return (Object.getPrototypeOf(promise) as object).constructor
    }
    Reflect.defineProperty(promise, 'constructor', { get, configurable: true })
  }

  #expectRun(promise: Promise<unknown>, host: string): void {
    if (this.#awaited.push([promise, host]) > MAX_AWAITED) void this.#awaited.shift()
    this.#timer = this.#timer?.refresh() ?? runHandler(() => setTimeout(this.#check, PATIENCE_MS).unref())
    if (due.size === 0) mainProcess.on('beforeExit', checkAll)
    due.add(this.#check)
  }

  readonly #check = (): void => {
    const [, host] = this.#awaited.find(([promise]) => isPending(promise)) ?? []
    if (host === undefined) return this.#forget()
    this.end()
    const problem = `The test awaits a promise of the member on ${host}, which needs virtual time, but no run lets time pass`
    runHandler(() => warnOfTest(`${problem}. Write await sim.settle(promise).`, 'SIMULATION_OUTSIDE'))
  }

  #forget(): void {
    if (!due.delete(this.#check)) return
    if (due.size === 0) mainProcess.off('beforeExit', checkAll)
    clearTimeout(this.#timer)
    this.#timer = undefined
    this.#awaited.length = 0
  }
}

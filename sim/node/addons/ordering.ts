/**
 * If an addon's exported function starts one job, its callback or promise gets the result in an event of its own. So results arrive in
 * the order of the calls, as in thread-pool.ts.
 *
 * Methods are left alone: their callbacks read the object's state, such as sqlite3's `lastID`, which the next job overwrites.
 */
import { types } from 'node:util'
import { packageOf } from '../../service/guard/caller.ts'
import { type CodeOwner, presentOwner } from '../../service/owner.ts'
import { presentNode, replace, type SimulatedNode } from '../answers.ts'
import type { Callback } from '../thread-pool.ts'
import { jobsStartedBy, runningJob } from './callbacks.ts'
import { type Job, jobOfPromise, warnOfRealTime } from './jobs.ts'

/** A host's call of the function `name` in the addon `file`. */
interface Use {
  readonly node: SimulatedNode
  readonly file: string
  readonly name: string
}

/** By callback: what the addon gets in its place. Always the same, since the addon may compare them to remove a listener. */
const proxies = new WeakMap<Callback, Callback>()
/** By job: the calls that wait for its event. Bound: the callbacks during one wait. */
const queues = new WeakMap<Job, (() => void)[]>()

export function orderResults(exports: object, file: string): void {
  for (const [name, { writable, configurable, value }] of Object.entries(Object.getOwnPropertyDescriptors(exports))) {
    // A class must keep its identity. The jobs of what is skipped cause a warning if they overlap.
    if (typeof value !== 'function' || isClassName(name) || !(writable || configurable)) continue
    replace(exports, name, (original, self, given) => {
      const node = presentNode()
      const call = (values: readonly unknown[]): unknown => Reflect.apply(original, self, values)
      return node === undefined ? call(given) : callInOrder({ node, file, name }, call, given)
    })
  }
}

function isClassName(name: string): boolean {
  return /^[A-Z]/.test(name)
}

function callInOrder(use: Use, call: (given: readonly unknown[]) => unknown, given: readonly unknown[]): unknown {
  const { node } = use
  const last = given.at(-1)
  const hasCallback = typeof last === 'function' && !isClassName(last.name)
  const { result, jobs } = jobsStartedBy(() =>
    call(hasCallback ? given.with(-1, deferring(last as Callback, use)) : given),
  )
  const job =
    jobs[0] ?? (types.isPromise(result) ? jobOfPromise(presentOwner() as CodeOwner, use.name, result) : undefined)
  if (jobs.length > 1 || !job?.isPending) return result
  if (types.isPromise(result)) {
    job.isOrdered = true
    // The caller's promise reports a rejection.
    result.catch(() => {})
    return new Promise((resolve) => node.soon(() => resolve(result)))
  }
  if (!hasCallback) return result
  const deferred: (() => void)[] = []
  job.isOrdered = true
  queues.set(job, deferred)
  node.soon(() => {
    queues.delete(job)
    for (const deliver of deferred) deliver()
  })
  return result
}

function deferring(callback: Callback, { node: { name: host }, file, name }: Use): Callback {
  const proxy =
    proxies.get(callback) ??
    new Proxy(callback, {
      apply(_, self, results) {
        const deliver = (): unknown => Reflect.apply(callback, self, results)
        // Node reported no job that the simulation could have waited for.
        if (presentOwner() === undefined) warnOfRealTime(host, `the native addon ${packageOf(file) ?? file}`, name)
        const job = runningJob()
        const deferred = job && queues.get(job)
        return deferred === undefined ? deliver() : void deferred.push(deliver)
      },
    })
  proxies.set(callback, proxy)
  return proxy
}

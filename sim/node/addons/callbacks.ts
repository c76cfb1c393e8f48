/**
 * Runs an addon's callbacks on the host that asked for them. The async context cannot be relied on: Node does not
 * restore it, and many addons call back in an empty one. So the owner is set aside for the callback, and for what that schedules.
 */
import { createHook, executionAsyncResource } from 'node:async_hooks'
import { isOfAddon } from '../../service/guard/resources.ts'
import { type CodeOwner, presentOwner, resetResourceCount, setFallbackOwner } from '../../service/owner.ts'
import { Job } from './jobs.ts'

/** By resource, and then by async ID, since an addon may use one object for many. Bound: the jobs of a living object. */
const jobs = new WeakMap<object, Map<number, Job>>()
/** The owners of the promises, ticks and timers that callbacks have created. */
const scheduled = new WeakMap<object, CodeOwner>()
/** The callbacks of jobs and of those resources that are on the stack. */
const running: { readonly id: number; readonly owner: CodeOwner; readonly job: Job | undefined }[] = []
/** Collects for {@link jobsStartedBy}. */
let started: Job[] | undefined

/** Enabled from a host's first use of an addon on, since a listener can call back at any time. */
const hook = createHook({
  init(id, type, _, resource: object) {
    const isJob = isOfAddon(type, resource)
    const owner = isJob || running.length > 0 ? presentOwner() : undefined
    if (owner?.node === undefined) return
    // Between two runs, no other hook sees that one job leads to the next.
    if (isJob) trackResource(owner, id, type, resource)
    else scheduled.set(resource, owner)
  },
  before(id) {
    const resource = executionAsyncResource()
    const job = jobs.get(resource)?.get(id)
    const owner = job?.owner ?? scheduled.get(resource)
    if (owner === undefined) return
    if (job !== undefined) {
      resetResourceCount()
      job.onCallback()
    }
    running.push({ id, owner, job })
    setFallbackOwner(owner)
  },
  after(id) {
    if (running.at(-1)?.id !== id) return
    running.pop()
    setFallbackOwner(running.at(-1)?.owner)
  },
})

export function trackResource(owner: CodeOwner, id: number, type: string, resource: object): void {
  const known = jobs.getOrInsertComputed(resource, () => new Map())
  if (known.has(id)) return
  const job = new Job(owner, id, type)
  known.set(id, job)
  started?.push(job)
  hook.enable()
}

/** The job whose callback is running. */
export function runningJob(): Job | undefined {
  return running.at(-1)?.job
}

export function jobsStartedBy(call: () => unknown): { readonly result: unknown; readonly jobs: readonly Job[] } {
  const outer = started
  started = []
  try {
    return { jobs: started, result: call() }
  } finally {
    started = outer
  }
}

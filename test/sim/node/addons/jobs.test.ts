/** The release tests beside this file use real addons. */
import { AsyncResource } from 'node:async_hooks'
import os from 'node:os'
import { expect, it } from 'vitest'
import { Job, jobOfPromise } from '../../../../sim/node/addons/jobs.ts'
import { orderResults } from '../../../../sim/node/addons/ordering.ts'
import { presentOwner, runHandler } from '../../../../sim/service/owner.ts'
import { answersNode, hosts } from '../hosts.ts'
import { collectWarnings } from '../warnings.ts'

answersNode()
const warnings = collectWarnings()

/** Looks like an addon's job to `async_hooks`: its resource is a plain object of an unknown type. */
function work(ms: number, done: () => void): void {
  const resource = Reflect.construct(AsyncResource, ['work'], Object) as AsyncResource
  runHandler(() => setTimeout(() => AsyncResource.prototype.runInAsyncScope.call(resource, done), ms))
}

async function race(start: typeof work): Promise<readonly string[]> {
  await using sim = hosts({ a: () => {} })
  await sim.run(100)
  const seen: string[] = []
  await sim.call('a', () => {
    for (const ms of [20, 1]) start(ms, () => seen.push(`${ms} on ${os.hostname()} at ${sim.now}`))
  })
  await sim.run(1)
  return seen
}

it("An exported function's jobs finish in the order of the calls, and in no virtual time", async () => {
  const addon = { work }
  orderResults(addon, 'addon.node')
  expect([await race(addon.work), warnings]).toEqual([['20 on a at 100', '1 on a at 100'], []])
})

it('Other jobs that overlap take no virtual time either, but cause a warning', async () => {
  expect((await race(work)).toSorted()).toEqual(['1 on a at 100', '20 on a at 100'])
  expect(warnings).toEqual([expect.stringContaining('several jobs at once')])
})

it('A first job is awaited while a thread works, and given up after two idle seconds', async () => {
  await using sim = hosts({ a: () => {} })
  await sim.run(100)
  const pending = await sim.call('a', () => {
    const job = jobOfPromise(presentOwner(), 'long work', new Promise(() => {}))
    // Each poll stands for 250 ms.
    return (
      [
        [20, false],
        [7, true],
        [1, false],
        [7, true],
        [1, true],
      ] as const
    ).map(([polls, wasIdle]) => {
      for (let poll = 0; poll < polls; poll++) Job.poll(wasIdle)
      return job.isPending
    })
  })
  expect(pending).toEqual([true, true, true, true, false])
  expect(warnings).toEqual([expect.stringContaining('calls back in real time')])
})

import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, it, onTestFinished } from 'vitest'
import { WorkerThread } from '../../../sim/parallel/thread.ts'
import { built } from '../cli/support.ts'
import { project } from '../node/projects.ts'

const WORKER = `
import { runInNewContext } from 'node:vm'
import { serve } from '${built('test/rollcall/sim/parallel/thread.js').href}'
const kept = []
serve(async ({ keeps, isBuffer }) => {
  const gc = runInNewContext('typeof gc')
  const ballast = isBuffer ? Buffer.alloc(48 << 20) : new Array(6 << 20).fill(0.5)
  return { gc, count: kept.push(keeps && ballast) }
})`

it.each([false, true])(
  'A worker is replaced for what it retains, and not for garbage (a buffer: %s)',
  async (isBuffer) => {
    const script = pathToFileURL(join(project({ 'worker.mjs': WORKER }), 'worker.mjs'))
    const thread = new WorkerThread({ script, workerData: {}, patienceMs: 100_000, recycleAtBytes: 32 << 20 })
    onTestFinished(() => thread.end())
    const replies = []
    for (const keeps of [false, false, true, false]) replies.push(await thread.request({ keeps, isBuffer }))
    expect(replies).toEqual([1, 2, 3, 1].map((count) => ({ count, gc: replies[0].gc })))
  },
)

/**
 * Plays worlds in a worker thread. If the thread dies, or is silent for too long, the world that it was at counts as crashed, and a new
 * thread takes over.
 */
import { WorkerThread } from '../parallel/thread.ts'
import type { Job } from '../search/scenarios.ts'
import type { Examined } from './worlds.ts'

export class SwarmThread extends WorkerThread {
  async play(job: Job): Promise<Examined> {
    const result = await this.request<Examined>(job)
    if (typeof result !== 'string') return result
    return { ...job, outcome: { ok: false, kind: 'crash', message: result, atMs: 0 }, faults: {}, ratio: undefined, outcomeHash: '', traceHash: '', members: 0, virtualMs: 0 }
  }
}

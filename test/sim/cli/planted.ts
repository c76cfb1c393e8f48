/** The script of a worker thread whose worlds do by their seeds what no world should. */
import { parentPort } from 'node:worker_threads'
import type { Job } from '../../../sim/search/scenarios.ts'
import { failed, world } from './support.ts'

parentPort?.on('message', (job: Job) => {
  if (job.seed === 3) throw new RangeError('planted exception')
  if (job.seed === 4) process.exit(9)
  // Never answers.
  if (job.seed === 5) return
  parentPort?.postMessage(job.seed === 6 ? failed(job, 'liveness') : world(job, { faults: { loss: job.seed } }))
})
